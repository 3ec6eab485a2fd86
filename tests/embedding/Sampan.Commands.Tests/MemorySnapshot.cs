using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Commands.Tests;

/// <summary>The files of a snapshot, in memory.</summary>
internal sealed class MemorySnapshot : ISnapshotSink, ISnapshotSource
{
    private readonly List<(string Name, MemoryStream Bytes)> _files = [];

    public MemorySnapshot(IStateMachine machine)
        : this(machine.BeginSnapshot())
    {
    }

    public MemorySnapshot(ISnapshotWriter frozen)
    {
        using var writer = frozen;
        while (writer.WriteNext(this))
        {
            // The next part follows.
        }
    }

    public LogId Last { get; init; } = new(1, 1);

    public SnapshotMeta Meta => new(Last, new ConfigurationEntry(0, Configuration.Empty), 0);

    public ReadOnlyMemory<byte> Manifest => default;

    public IReadOnlyList<SnapshotFile> ExpectedFiles => [];

    public long LengthBytes => _files.Sum(file => file.Bytes.Length);

    public IEnumerable<string> Contents =>
        _files.Select(file => $"{file.Name}: {Convert.ToHexString(file.Bytes.ToArray())}");

    public IReadOnlyList<SnapshotFile> Files =>
        [.. _files.Select(file => new SnapshotFile(file.Name, file.Bytes.Length, 0))];

    public void BeginFile(string name) => _files.Add((name, new MemoryStream()));

    public void Write(ReadOnlySpan<byte> bytes) => _files[^1].Bytes.Write(bytes);

    public void Commit() => throw new NotSupportedException();

    public int Read(string file, long offsetBytes, Span<byte> into)
    {
        var bytes = _files.Single(one => one.Name == file).Bytes;
        bytes.Position = offsetBytes;
        return bytes.Read(into);
    }

    public void Dispose()
    {
        // Nothing is on disk.
    }
}
