using System.Text.Json;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>A journal on the simulated disk.</summary>
internal sealed class DiskJournal : Journal, IComparableState
{
    /// <summary>While this file exists, each start adds an entry, as a version with a bug would.</summary>
    public const string BugPath = "/bug";

    private StateFile? _file;

    private StateFile File => _file ?? throw new InvalidOperationException("not open");

    public void Open(DurableStateContext context)
    {
        _file = new StateFile(context);
        Entries = _file.Data is { } data ? JsonSerializer.Deserialize<List<int>>(data)! : [];
        if (_file.Files.FileExists(BugPath))
        {
            Entries.Add(0);
        }
    }

    public IEnumerable<(long Key, byte[] Value)> ReadRecords() => File.Records;

    public void Commit(IReadOnlyList<(long Key, byte[]? Value)> records) =>
        File.Commit(JsonSerializer.SerializeToUtf8Bytes(Entries), records);

    public Action<CancellationToken> BeginCheckpoint(string directory) => File.BeginCheckpoint(directory);

    public Func<CancellationToken, byte[]> BeginDigest()
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(Entries);
        return _ => bytes;
    }

    public void Dispose() => _file = null;
}
