using System.Security.Cryptography;
using System.Text.Json;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Backups;

/// <summary>
/// A file of <c>sampan backup</c>: a line with the format, records, and the SHA-256 hash of all that. A record has a
/// <see cref="ArchiveRecordKind"/> (1), a length (8) and its bytes. A wrong file causes a
/// <see cref="StorageDamagedException"/>. One thread at a time.
/// </summary>
internal sealed class BackupArchive : IDisposable
{
    private const int HeaderBytes = 9;
    private const int BufferBytes = 1 << 20;
    private const int RecordBytesMax = 64 << 20;

    private readonly IFile _file;
    private readonly string _path;

    /// <summary>Opens a file, and checks all of it.</summary>
    public BackupArchive(IFileSystem files, string path)
    {
        _path = path;
        _file = !files.FileExists(path) ? throw new StorageDamagedException($"there is no file {path}")
            : IsOne(files, path) ? files.Open(path, FileOpenMode.Read)
            : throw new StorageDamagedException(
                $"{path} is not a file of `sampan backup save`. Use `sampan snapshot` for a snapshot, and "
                + "`sampan kv import` for an export");
        try
        {
            Hash = CheckHash();
            var ticks = (long)new ByteReader(Read(ArchiveRecordKind.Time) ?? throw Damaged()).UInt64();
            Time = new DateTimeOffset(ticks, TimeSpan.Zero);
        }
        finally
        {
            if (Time == default)
            {
                _file.Dispose();
            }
        }
    }

    /// <summary>The beginning of the file.</summary>
    public static ReadOnlySpan<byte> FirstLine => "sampan backup, format 1\n"u8;

    /// <summary>Whether the backup has all messages and committed offsets.</summary>
    public bool HasAllMessages => BeginsWith(FirstLineOf(hasMessages: true));

    /// <summary>The hash, which identifies the backup.</summary>
    public byte[] Hash { get; }

    /// <summary>The point in time that the backup shows.</summary>
    public DateTimeOffset Time { get; }

    /// <summary>The size of the file.</summary>
    public long LengthBytes => _file.LengthBytes;

    private long EndOfRecords => LengthBytes - SHA256.HashSizeInBytes;

    /// <summary>Returns the first line. Its format says whether the backup has all messages.</summary>
    public static byte[] FirstLineOf(bool hasMessages) => [.. hasMessages ? "sampan backup, format 2\n"u8 : FirstLine];

    /// <summary>Whether a file begins like a backup of any format.</summary>
    public static bool IsOne(IFileSystem files, string path)
    {
        using var file = files.FileExists(path) ? files.Open(path, FileOpenMode.Read) : null;
        var start = new byte[FirstLine.LastIndexOf((byte)' ')];
        file?.Read(0, start);
        return FirstLine.StartsWith(start);
    }

    /// <summary>Encodes the beginning of a record.</summary>
    public static byte[] HeaderOf(ArchiveRecordKind kind, long lengthBytes)
    {
        var header = new ByteWriter(HeaderBytes);
        header.Byte((byte)kind);
        header.UInt64((ulong)lengthBytes);
        return header.Finish();
    }

    /// <summary>Receives a backup into a file, which is replaced only by a complete and correct one.</summary>
    public static async Task SaveAsync(
        IFileSystem files,
        string path,
        Func<Func<ReadOnlyMemory<byte>, Task>, Task> read,
        Action<BackupArchive>? check = null)
    {
        using var backup = new Sampan.Storage.Backups.NewBackup(files, path);
        await read(part =>
        {
            backup.Write(part.Span);
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        backup.Complete(written =>
        {
            using var archive = new BackupArchive(files, written);
            check?.Invoke(archive);
        });
    }

    /// <summary>Finds a record that precedes the regions; null if there is none.</summary>
    public Place? Find(ArchiveRecordKind kind) => List().FirstOrDefault(record => record.Kind == kind);

    /// <summary>Lists the records that precede the regions, from the first one or after a given one.</summary>
    public IEnumerable<Place> List(Place? after = null) =>
        ListFrom(after is null ? FirstLine.Length : after.Start + after.LengthBytes)
            .TakeWhile(record => record.Kind != ArchiveRecordKind.Region);

    /// <summary>Reads a small record that precedes the regions; null if there is none.</summary>
    public byte[]? Read(ArchiveRecordKind kind) => Find(kind) is { } record ? Read(record) : null;

    /// <summary>Reads a part of a record, and returns the number of bytes.</summary>
    public int Read(Place record, long offsetBytes, Span<byte> into) => _file.Read(
        record.Start + offsetBytes, into[..(int)Math.Clamp(record.LengthBytes - offsetBytes, 0, into.Length)]);

    /// <summary>Reads the rules; null if the cluster had no placement group.</summary>
    public PlacementRule[]? ReadRules() => Read(ArchiveRecordKind.Rules) is { } json
        ? JsonSerializer.Deserialize(json, PlacementJson.Default.PlacementRuleArray)
        : null;

    /// <summary>Lists the regions in the order of their keys. Their pages are read on demand.</summary>
    public IEnumerable<(GroupId Group, RegionReport Report, IEnumerable<RegionResult> Pages)> ListRegions() =>
        from record in ListFrom(FirstLine.Length)
        where record.Kind == ArchiveRecordKind.Region
        let head = ReadHead(record)
        select (
            head.Group,
            head.Report,
            ListFrom(record.Start + record.LengthBytes).TakeWhile(page => page.Kind == ArchiveRecordKind.Keys)
                .Select(page => RegionResult.TryDecode(Read(page)) ?? throw Damaged()));

    /// <summary>Reads all pages, and counts what they contain.</summary>
    public (int Regions, long Keys, ulong Revision) Count() => ListRegions().Aggregate(
        (Regions: 0, Keys: 0L, Revision: 0UL),
        (sum, region) => (
            sum.Regions + 1,
            sum.Keys + region.Pages.Sum(page => (long)page.Found.Count),
            Math.Max(sum.Revision, region.Report.Revision)));

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private byte[] CheckHash()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (all, buffer) = (new Place(default, 0, EndOfRecords), new byte[Math.Min(BufferBytes, LengthBytes)]);
        for (var offset = 0L; Read(all, offset, buffer) is > 0 and var count; offset += count)
        {
            hash.AppendData(buffer.AsSpan(0, count));
        }

        var actual = hash.GetHashAndReset();
        return EndOfRecords < 0 || !actual.SequenceEqual(Read(new Place(default, EndOfRecords, actual.Length)))
            ? throw Damaged()
            : BeginsWith(FirstLine) || HasAllMessages ? actual
            : throw new StorageDamagedException($"{_path} has a format that needs a later version of Sampan");
    }

    private (GroupId Group, RegionReport Report) ReadHead(Place region)
    {
        var fields = new ByteReader(Read(region));
        return (new GroupId(fields.UInt64()), RegionReport.ReadFrom(ref fields));
    }

    private IEnumerable<Place> ListFrom(long offset)
    {
        while (offset < EndOfRecords)
        {
            var header = new ByteReader(Read(new Place(default, offset, HeaderBytes)));
            var (kind, length) = ((ArchiveRecordKind)header.Byte(), header.UInt64());
            offset += HeaderBytes;
            yield return offset <= EndOfRecords && length <= (ulong)(EndOfRecords - offset)
                ? new Place(kind, offset, (long)length)
                : throw Damaged();
            offset += (long)length;
        }
    }

    /// <summary>Reads a small record.</summary>
    public byte[] Read(Place record)
    {
        var bytes = record.LengthBytes <= RecordBytesMax ? new byte[record.LengthBytes] : throw Damaged();
        return Read(record, 0, bytes) == bytes.Length ? bytes : throw Damaged();
    }

    /// <summary>Returns the exception for a wrong record.</summary>
    public StorageDamagedException Damaged() => new($"{_path} is truncated or damaged. Use another copy");

    private bool BeginsWith(ReadOnlySpan<byte> line) => line.SequenceEqual(Read(new Place(default, 0, line.Length)));

    /// <summary>Where the bytes of a record are.</summary>
    internal sealed record Place(ArchiveRecordKind Kind, long Start, long LengthBytes);
}
