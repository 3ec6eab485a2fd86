using System.Text.Json;
using Sampan.Io;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>
/// The only file of a state on the simulated disk, with its data and records. Each commit replaces it.
/// </summary>
internal sealed class StateFile
{
    /// <summary>While this file exists, each checkpoint is empty, as that of a version with a bug.</summary>
    public const string BrokenCheckpointsPath = "/broken-checkpoints";

    private const string Name = "STATE";

    private readonly string _directory;
    private Stored _stored = new(Data: null, []);

    public StateFile(DurableStateContext context)
    {
        Files = (IFileSystem)context.Services.GetService(typeof(IFileSystem))!;
        _directory = context.Directory;
        if (Files.FileExists($"{_directory}/{Name}"))
        {
            NeedSpace();
            using var file = Files.Open($"{_directory}/{Name}", FileOpenMode.Read);
            var bytes = new byte[file.LengthBytes];
            file.Read(0, bytes);
            _stored = JsonSerializer.Deserialize<Stored>(bytes)!;
        }
    }

    public IFileSystem Files { get; }

    /// <summary>The committed data; null before the first commit.</summary>
    public byte[]? Data => _stored.Data;

    public IEnumerable<(long Key, byte[] Value)> Records => _stored.Records.Select(pair => (pair.Key, pair.Value));

    public void Commit(byte[] data, IReadOnlyList<(long Key, byte[]? Value)> records)
    {
        _stored = _stored with { Data = data };
        foreach (var (key, value) in records)
        {
            _stored.Records.Remove(key);
            if (value is not null)
            {
                _stored.Records.Add(key, value);
            }
        }

        Files.DeleteFile($"{_directory}/new");
        using (var file = Files.Open($"{_directory}/new", FileOpenMode.CreateNew))
        {
            file.Write(0, JsonSerializer.SerializeToUtf8Bytes(_stored));
            file.Sync();
        }

        Files.Rename($"{_directory}/new", $"{_directory}/{Name}");
        Files.SyncDirectory(_directory);
    }

    // The store must sync these files.
    public Action<CancellationToken> BeginCheckpoint(string directory)
    {
        var isBroken = Files.FileExists(BrokenCheckpointsPath);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(isBroken ? new Stored(Data: null, []) : _stored);
        return _ =>
        {
            Files.CreateDirectory(directory);
            Files.Open($"{directory}/empty", FileOpenMode.CreateNew).Dispose();
            using var file = Files.Open($"{directory}/{Name}", FileOpenMode.CreateNew);
            file.Write(0, bytes);
        };
    }

    // Neither SQLite nor RocksDB opens on a full disk.
    private void NeedSpace()
    {
        Files.DeleteFile($"{_directory}/new");
        using (var file = Files.Open($"{_directory}/new", FileOpenMode.CreateNew))
        {
            file.Write(0, new byte[32 * 1024]);
        }

        Files.DeleteFile($"{_directory}/new");
    }

    private sealed record Stored(byte[]? Data, Dictionary<long, byte[]> Records);
}
