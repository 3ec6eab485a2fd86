using System.Text.Json;
using Sampan.Io;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>A journal on the simulated disk. Each commit replaces its only file.</summary>
internal sealed class DiskJournal : Journal, IComparableState
{
    /// <summary>While this file exists, each start adds an entry, as a version with a bug would.</summary>
    public const string BugPath = "/bug";

    private Dictionary<long, byte[]> _records = [];
    private IFileSystem? _files;
    private string _directory = string.Empty;

    private IFileSystem Files => _files ?? throw new InvalidOperationException("not open");

    public void Open(DurableStateContext context)
    {
        _files = (IFileSystem?)context.Services.GetService(typeof(IFileSystem));
        _directory = context.Directory;
        if (Files.FileExists($"{_directory}/JOURNAL"))
        {
            using var file = Files.Open($"{_directory}/JOURNAL", FileOpenMode.Read);
            var bytes = new byte[file.LengthBytes];
            file.Read(0, bytes);
            var stored = JsonSerializer.Deserialize<Stored>(bytes)!;
            Entries = stored.Entries;
            _records = stored.Records;
        }

        if (Files.FileExists(BugPath))
        {
            Entries.Add(0);
        }
    }

    public IEnumerable<(long Key, byte[] Value)> ReadRecords() => _records.Select(pair => (pair.Key, pair.Value));

    public void Commit(IReadOnlyList<(long Key, byte[]? Value)> records)
    {
        foreach (var (key, value) in records)
        {
            _records.Remove(key);
            if (value is not null)
            {
                _records.Add(key, value);
            }
        }

        Files.DeleteFile($"{_directory}/new");
        using (var file = Files.Open($"{_directory}/new", FileOpenMode.CreateNew))
        {
            file.Write(0, Encode());
            file.Sync();
        }

        Files.Rename($"{_directory}/new", $"{_directory}/JOURNAL");
        Files.SyncDirectory(_directory);
    }

    // The store must sync these files.
    public Action<CancellationToken> BeginCheckpoint(string directory)
    {
        var bytes = Encode();
        return _ =>
        {
            Files.CreateDirectory(directory);
            Files.Open($"{directory}/empty", FileOpenMode.CreateNew).Dispose();
            using var file = Files.Open($"{directory}/JOURNAL", FileOpenMode.CreateNew);
            file.Write(0, bytes);
        };
    }

    public Func<CancellationToken, byte[]> BeginDigest()
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(Entries);
        return _ => bytes;
    }

    public void Dispose() => _files = null;

    private byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(new Stored(Entries, _records));

    private sealed record Stored(List<int> Entries, Dictionary<long, byte[]> Records);
}
