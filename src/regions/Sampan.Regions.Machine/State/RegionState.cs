using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.Moves;

namespace Sampan.Regions.Machine.State;

/// <summary>
/// The state of a region except its keys, sessions and outcomes. It is in memory, and in the storage under one key.
/// </summary>
internal sealed class RegionState
{
    // In format 1, sessions included no results. Its records are valid in the later ones. A state has the lowest
    // format with the fields that it needs, so that stores of earlier releases can read it.
    private const byte PlainFormat = 2, TimedFormat = 3, StepsFormat = 4, PresenceFormat = 5, SharingFormat = 6;
    private const byte Format = 7;

    /// <summary>The state of a new region, which has all keys or none.</summary>
    public RegionState(bool hasAllKeys) => Range = hasAllKeys ? KeyRange.All : null;

    /// <summary>The last entry whose effects are included.</summary>
    public ulong AppliedIndex { get; set; }

    /// <summary>The range; null if it is empty.</summary>
    public KeyRange? Range { get; set; }

    /// <summary>Rises with each change of the range, and after each aborted move out of the region.</summary>
    public ulong Version { get; set; } = 1;

    /// <summary>The revision of the last write.</summary>
    public ulong Revision { get; set; }

    /// <summary>The target region of the latest move out of the region.</summary>
    public GroupId LastTarget { get; set; }

    /// <summary>Invariant: its chunk is at one end of the range.</summary>
    public OpenMove? Move { get; set; }

    /// <summary>The number of sessions.</summary>
    public int Sessions { get; set; }

    /// <summary>The next search for ended sessions begins with this one.</summary>
    public ulong NextChecked { get; set; }

    /// <summary>The time of the last command, by which keys expire.</summary>
    public long TimeTicks { get; set; }

    /// <summary>Invariant: no key expires before this time, and no key expires at all if it is 0.</summary>
    public long NextExpiryTicks { get; set; }

    /// <summary>The latest backup that made writes wait.</summary>
    public WriteHold Hold { get; set; }

    /// <summary>Whether the region comes from a backup, and has not applied a command since.</summary>
    public bool IsRestored { get; set; }

    /// <summary>The number of the latest row of an unfinished write; 0 if the region has never had a step.</summary>
    public ulong LastRow { get; set; }

    /// <summary>The latest deadline of an abort that was deleted, here or before its key came here.</summary>
    public long FenceTicks { get; set; }

    /// <summary>Whether the region has executed such a command, which proves that all members know it.</summary>
    public bool HasPresenceSteps { get; set; }

    /// <summary>
    /// Whether additions can share a key, and each request has its own reservation. An earlier release would give
    /// the same steps other results, so a command of its own begins this.
    /// </summary>
    public bool SharesKeys { get; set; }

    /// <summary>
    /// Whether each write has one intent for a numeric key, whatever its operations. A command of its own begins this
    /// too. Invariant: the region then <see cref="SharesKeys"/>.
    /// </summary>
    public bool SharesNumbers { get; set; }

    /// <summary>
    /// Whether the region has had a step or an intent with a range, which proves that all members know them. Invariant:
    /// the region then <see cref="SharesKeys"/>.
    /// </summary>
    public bool HasRanges { get; private set; }

    /// <summary>Whether the region has had a step with messages, which proves that all members know it.</summary>
    public bool HasMessages { get; set; }

    /// <summary>Describes the region to its callers.</summary>
    public RegionReport Report => new(Range, Version, Revision, LastTarget, Move);

    private RegionTraits Traits
    {
        get => (HasPresenceSteps ? RegionTraits.PresenceSteps : RegionTraits.None)
            | (SharesKeys ? RegionTraits.SharedKeys : RegionTraits.None)
            | (SharesNumbers ? RegionTraits.SharedNumbers : RegionTraits.None)
            | (HasRanges ? RegionTraits.Ranges : RegionTraits.None)
            | (HasMessages ? RegionTraits.Messages : RegionTraits.None);
        set
        {
            HasPresenceSteps = value.HasFlag(RegionTraits.PresenceSteps);
            SharesKeys = value.HasFlag(RegionTraits.SharedKeys);
            SharesNumbers = value.HasFlag(RegionTraits.SharedNumbers);
            HasRanges = value.HasFlag(RegionTraits.Ranges);
            HasMessages = value.HasFlag(RegionTraits.Messages);
        }
    }

    /// <summary>Sets <see cref="HasRanges"/>. A request that waits for a range needs its own reservation.</summary>
    public void BeginRanges()
    {
        HasRanges = true;
        SharesKeys = true;
    }

    /// <summary>
    /// Encodes it: format (1), applied index (8), number of sessions (4), next checked session (8), and the
    /// <see cref="RegionReport"/>. Format 3 adds time (8), next expiry (8), the hold's backup (8), its end (8), whether
    /// it is intact (1), and whether the region is restored (1). Format 4 adds the last row (8) and the fence (8).
    /// Format 5 has the same fields, and stands for <see cref="HasPresenceSteps"/>. Format 6 adds that flag (1), and
    /// stands for <see cref="SharesKeys"/>. In format 7, that byte has the <see cref="RegionTraits"/>.
    /// </summary>
    public byte[] Encode() => EncodeAt(AppliedIndex);

    /// <summary>The same with another index. Snapshots have 0, because they know their position.</summary>
    public byte[] EncodeAt(ulong appliedIndex)
    {
        var writer = new ByteWriter();
        var format = NextExpiryTicks == 0 && Hold == default && !IsRestored ? PlainFormat : TimedFormat;
        format = HasPresenceSteps ? PresenceFormat : LastRow == 0 && FenceTicks == 0 ? format : StepsFormat;
        format = SharesKeys ? SharingFormat : format;
        format = Traits > (RegionTraits.PresenceSteps | RegionTraits.SharedKeys) ? Format : format;
        writer.Byte(format);
        writer.UInt64(appliedIndex);
        writer.Int32(Sessions);
        writer.UInt64(NextChecked);
        Report.WriteTo(writer);
        if (format >= TimedFormat)
        {
            writer.UInt64((ulong)TimeTicks, (ulong)NextExpiryTicks, Hold.Backup, (ulong)Hold.EndTicks);
            writer.Byte(Hold.IsIntact ? (byte)1 : (byte)0);
            writer.Byte(IsRestored ? (byte)1 : (byte)0);
        }

        if (format >= StepsFormat)
        {
            writer.UInt64(LastRow, (ulong)FenceTicks);
        }

        if (format >= SharingFormat)
        {
            writer.Byte((byte)(format == Format ? Traits : Traits & RegionTraits.PresenceSteps));
        }

        return writer.ToArray();
    }

    /// <summary>Decodes a state. Throws an <see cref="InvalidDataException"/> for other bytes.</summary>
    public static RegionState Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        if (format is 0 or > Format)
        {
            throw new InvalidDataException(
                $"the region has format {format}, and this version of Sampan reads format {Format}: update this store");
        }

        var state = new RegionState(hasAllKeys: false)
        {
            AppliedIndex = reader.UInt64(),
            Sessions = reader.Int32(),
            NextChecked = reader.UInt64(),
        };
        var report = RegionReport.ReadFrom(ref reader);
        if (format >= TimedFormat)
        {
            (state.TimeTicks, state.NextExpiryTicks) = ((long)reader.UInt64(), (long)reader.UInt64());
            state.Hold = new WriteHold(reader.UInt64(), (long)reader.UInt64(), reader.Byte() != 0);
            state.IsRestored = reader.Byte() != 0;
        }

        if (format >= StepsFormat)
        {
            (state.LastRow, state.FenceTicks) = (reader.UInt64(), (long)reader.UInt64());
        }

        state.Traits = format switch
        {
            PresenceFormat => RegionTraits.PresenceSteps,
            SharingFormat => (RegionTraits)reader.Byte() | RegionTraits.SharedKeys,
            Format => (RegionTraits)reader.Byte(),
            _ => RegionTraits.None,
        };
        if (!reader.IsComplete)
        {
            throw new InvalidDataException("the state of the region is damaged");
        }

        (state.Range, state.Version, state.Revision, state.LastTarget, state.Move) = report;
        return state;
    }
}
