using Sampan.Base;
using Sampan.Json;
using Sampan.Model;

namespace Sampan.Regions.Protocol;

/// <summary>The result of a command or query. Fields that do not belong to it are empty.</summary>
internal sealed class RegionResult
{
    /// <summary>The value of <see cref="Failed"/> in a page that <see cref="MayOmitWrite"/>.</summary>
    public const int SkippedIntent = 1;

    private const int HeaderBytes = 15, KeyFieldsBytes = 20, HasTimes = 16, HasDeadline = 32;

    private static readonly FoundKey[] _nothingFound = [default];

    // Each put has a result, and these fields would make it several times as large.
    private RareParts? _rare;

    /// <summary>The outcome.</summary>
    public required RegionStatus Status { get; init; }

    /// <summary>The revision of a write that took effect, or the revision of the region that a query saw.</summary>
    public ulong Revision { get; init; }

    /// <summary>The position of the operation that failed.</summary>
    public int Failed { get; init; }

    /// <summary>
    /// Whether a page of a scan has skipped an intent. It can then lack a write although it has a later one.
    /// </summary>
    public bool MayOmitWrite => Failed == SkippedIntent;

    /// <summary>What each operation found, what a query found, or the key whose condition failed.</summary>
    public IReadOnlyList<FoundKey> Found { get; init; } = [];

    /// <summary>Where a scan continues, or where the rest of a descending one ends; null after its last page.</summary>
    public ReadOnlyMemory<byte>? Next { get => _rare?.Next; init => Rare(value)?.Next = value; }

    /// <summary>The next chunk that should move; null if there is none.</summary>
    public KeyRange? Chunk { get => _rare?.Chunk; init => Rare(value)?.Chunk = value; }

    /// <summary>The state of the region, after <see cref="RegionStatus.NotHere"/> and entries of a move.</summary>
    public RegionReport? Region { get => _rare?.Region; init => Rare(value)?.Region = value; }

    /// <summary>What the target region recorded for the source region.</summary>
    public MoveOutcome? Outcome { get => _rare?.Outcome; init => Rare(value)?.Outcome = value; }

    /// <summary>The deadline of the intents that a prepare has stored, or the time of a home that refuses.</summary>
    public long DeadlineTicks { get; init; }

    /// <summary>How many bytes a prepare stores and returns.</summary>
    public int Bytes { get; init; }

    /// <summary>
    /// The intent for which the request must wait; null if it waits for something else, or not at all.
    /// </summary>
    public BlockingIntent? Intent { get => _rare?.Intent; init => Rare(value)?.Intent = value; }

    /// <summary>Whether it comes from <see cref="OfRevision"/>.</summary>
    public bool IsRevision => ReferenceEquals(Found, _nothingFound);

    /// <summary>The result of a write with one operation that has found nothing.</summary>
    public static RegionResult OfRevision(ulong revision) =>
        new() { Status = RegionStatus.Done, Revision = revision, Found = _nothingFound };

    /// <summary>
    /// The result of a request that must wait, for a backup or for the intent of a key. Clients of all releases wait
    /// for keys that move, so the region reports a move of its keys to itself.
    /// </summary>
    public static RegionResult OfDelay(GroupId region, in RegionReport report, BlockingIntent? intent = null) => new()
    {
        Status = RegionStatus.NotHere,
        Intent = intent,
        Region = report with { Move = report.Range is { } all ? new OpenMove(region, report.Version, all) : null },
    };

    /// <summary>Returns the <see cref="Intent"/> of an encoded answer, and decodes no other answer.</summary>
    public static BlockingIntent? FindIntent(ReadOnlyMemory<byte> bytes) =>
        bytes.Span is [_, _, (byte)RegionStatus.NotHere, ..] ? TryDecode(bytes)?.Intent : null;

    /// <summary>
    /// Encodes it: <see cref="ResultKind.Value"/> (1), version (1), status (1), revision (8), failed operation (4),
    /// number of keys (4), each as <see cref="FoundKey"/>; then a byte with the sum of 1 if the state of the region
    /// follows, 2 if an outcome follows, 4 if the next key follows, and 8 if a chunk follows; and these.
    /// </summary>
    /// <remarks>
    /// If a key expires, the sum includes 16, and the start of the chunk consists of the expiry time of each key (8).
    /// Clients without expiring keys ignore a chunk here, but would refuse a further field. With 32, the deadline (8)
    /// and the bytes (4) of a step come last. An <see cref="Intent"/> takes the places of the revision, the next
    /// key and the chunk.
    /// </remarks>
    public byte[] Encode()
    {
        var (size, hasTimes) = (HeaderBytes + sizeof(int) + 1 + (DeadlineTicks == 0 ? 0 : 12), false);
        for (var i = 0; i < Found.Count; i++)
        {
            var found = Found[i];
            size += KeyFieldsBytes + found.Key.Length + found.Value.Length;
            hasTimes |= found.ExpiresTicks != 0;
        }

        var chunk = hasTimes ? KeyRange.From(EncodeTimes()) : Intent?.Busy ?? Chunk;
        var (revision, key) = Intent is { } intent ? (intent.LastRow, intent.Key) : (Revision, Next);
        var writer = new ByteWriter(size + (key is { } rest ? sizeof(int) + rest.Length : 0));
        writer.Byte((byte)ResultKind.Value);
        writer.Byte(RegionFormat.Version);
        writer.Byte((byte)Status);
        writer.UInt64(revision);
        writer.Int32(Failed);
        writer.Int32(Found.Count);
        for (var i = 0; i < Found.Count; i++)
        {
            Found[i].WriteTo(writer);
        }

        writer.Byte((byte)((Region is null ? 0 : 1) + (Outcome is null ? 0 : 2) + (key is null ? 0 : 4)
            + (chunk is null ? 0 : 8) + (hasTimes ? HasTimes : 0) + (DeadlineTicks == 0 ? 0 : HasDeadline)));
        Region?.WriteTo(writer);
        Outcome?.WriteTo(writer);
        if (key is { } next)
        {
            writer.Bytes(next.Span);
        }

        if (chunk is not null)
        {
            writer.Range(chunk);
        }

        if (DeadlineTicks != 0)
        {
            writer.UInt64((ulong)DeadlineTicks);
            writer.Int32(Bytes);
        }

        return writer.Finish();
    }

    /// <summary>Decodes a result; null if it has another format.</summary>
    public static RegionResult? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        if (reader.Byte() != (byte)ResultKind.Value || reader.Byte() != RegionFormat.Version)
        {
            return null;
        }

        var status = (RegionStatus)reader.Byte();
        var revision = reader.UInt64();
        var failed = reader.Int32();
        var count = reader.Int32();
        var found = new List<FoundKey>(Math.Clamp(count, 0, bytes.Length / KeyFieldsBytes));
        while (found.Count < count && !reader.IsDamaged)
        {
            found.Add(FoundKey.ReadFrom(ref reader));
        }

        var parts = reader.Byte();
        RegionReport? region = (parts & 1) == 0 ? null : RegionReport.ReadFrom(ref reader);
        MoveOutcome? outcome = (parts & 2) == 0 ? null : MoveOutcome.ReadFrom(ref reader);
        var key = (parts & 4) == 0 ? default(ReadOnlyMemory<byte>?) : reader.Bytes();
        var range = (parts & 8) == 0 ? null : reader.Range();
        BlockingIntent? intent = status == RegionStatus.NotHere && key is { } busy ? new(busy, revision, range) : null;
        var result = new RegionResult
        {
            Status = status,
            Revision = intent is null ? revision : 0,
            Failed = failed,
            Found = found,
            Region = region,
            Outcome = outcome,
            Intent = intent,
            Next = intent is null ? key : null,
            Chunk = (parts & HasTimes) == 0 && intent is null ? range : null,
            DeadlineTicks = (parts & HasDeadline) == 0 ? 0 : unchecked((long)reader.UInt64()),
            Bytes = (parts & HasDeadline) == 0 ? 0 : reader.Int32(),
        };
        if ((parts & HasTimes) != 0 && range is { } chunk)
        {
            var times = new ByteReader(chunk.Start);
            for (var i = 0; i < found.Count; i++)
            {
                found[i] = found[i] with { ExpiresTicks = (long)times.UInt64() };
            }
        }

        return reader.IsComplete ? result : null;
    }

    /// <summary>Whether an encoded result has a key that expires at this time or earlier.</summary>
    public static bool HasExpired(ReadOnlyMemory<byte> bytes, long timeTicks)
    {
        // Most results have no such key, and are not decoded.
        var reader = new ByteReader(bytes[Math.Min(HeaderBytes, bytes.Length)..]);
        for (var left = reader.Int32(); left > 0 && !reader.IsDamaged; left--)
        {
            FoundKey.ReadFrom(ref reader);
        }

        return (reader.Byte() & HasTimes) != 0
            && TryDecode(bytes)?.Found.Any(found => found.ExpiresTicks != 0 && found.ExpiresTicks <= timeTicks) == true;
    }

    private RareParts? Rare<T>(T? value)
        where T : struct => value is null ? null : _rare ??= new();

    private byte[] EncodeTimes()
    {
        var times = new ByteWriter(Found.Count * sizeof(long));
        foreach (var found in Found)
        {
            times.UInt64((ulong)found.ExpiresTicks);
        }

        return times.Finish();
    }

    private sealed class RareParts
    {
        public ReadOnlyMemory<byte>? Next { get; set; }

        public KeyRange? Chunk { get; set; }

        public BlockingIntent? Intent { get; set; }

        public RegionReport? Region { get; set; }

        public MoveOutcome? Outcome { get; set; }
    }
}
