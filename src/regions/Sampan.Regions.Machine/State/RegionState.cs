using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.State;

/// <summary>
/// The state of a region except its keys, sessions and outcomes. It is in memory, and in the storage under one key.
/// </summary>
internal sealed class RegionState
{
    // Stored states can have any format from 1 on. Format 1 has the fields of format 2.
    private const byte TimedFormat = 3, StepsFormat = 4, PresenceFormat = 5, SharingFormat = 6;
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

    /// <summary>Whether the region has executed such a command. Only version 0.4 acts on this.</summary>
    public bool HasPresenceSteps { get; set; }

    /// <summary>
    /// Whether additions can share a key, and each request has its own reservation. This changes the results of
    /// steps, so all replicas begin it at the same entry.
    /// </summary>
    public bool SharesKeys { get; set; }

    /// <summary>
    /// Whether each write has one intent for a numeric key, whatever its operations. A command begins this, because a
    /// new region must be equal on stores of version 0.4. Invariant: the region then <see cref="SharesKeys"/>.
    /// </summary>
    public bool SharesNumbers { get; set; }

    /// <summary>
    /// Whether the region has had a step or an intent with a range. Only version 0.4 acts on this. Invariant: the
    /// region then <see cref="SharesKeys"/>.
    /// </summary>
    public bool HasRanges { get; private set; }

    /// <summary>Whether the region has had a step with messages. Only version 0.4 acts on this.</summary>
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
    /// Encodes it: format (1), applied index (8), number of sessions (4), next checked session (8), the
    /// <see cref="RegionReport"/>, time (8), next expiry (8), the hold's backup (8), its end (8), whether it is intact
    /// (1), whether the region is restored (1), the last row (8), the fence (8), and the <see cref="RegionTraits"/>
    /// (1).
    /// </summary>
    public byte[] Encode() => EncodeAt(AppliedIndex);

    /// <summary>The same with another index. Snapshots have 0, because they know their position.</summary>
    public byte[] EncodeAt(ulong appliedIndex)
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64(appliedIndex);
        writer.Int32(Sessions);
        writer.UInt64(NextChecked);
        Report.WriteTo(writer);
        writer.UInt64((ulong)TimeTicks, (ulong)NextExpiryTicks, Hold.Backup, (ulong)Hold.EndTicks);
        writer.Byte(Hold.IsIntact ? (byte)1 : (byte)0);
        writer.Byte(IsRestored ? (byte)1 : (byte)0);
        writer.UInt64(LastRow, (ulong)FenceTicks);
        writer.Byte((byte)Traits);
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
