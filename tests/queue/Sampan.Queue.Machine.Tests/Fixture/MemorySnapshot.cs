using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Queue.Machine.Tests.Fixture;

/// <summary>A snapshot with one file, in memory.</summary>
internal sealed class MemorySnapshot : ISnapshotSink, ISnapshotSource
{
    private string _name = string.Empty;

    public MemorySnapshot(QueueMachine machine)
    {
        Meta = new SnapshotMeta(new LogId(1, machine.AppliedIndex), new ConfigurationEntry(0, Configuration.Empty), 0);
        using var writer = machine.BeginSnapshot();
        while (writer.WriteNext(this))
        {
        }
    }

    public SnapshotMeta Meta { get; }

    public byte[] Bytes { get; private set; } = [];

    public IReadOnlyList<SnapshotFile> ExpectedFiles => [];

    public long LengthBytes => Bytes.Length;

    public ReadOnlyMemory<byte> Manifest => default;

    public IReadOnlyList<SnapshotFile> Files => [new SnapshotFile(_name, Bytes.Length, 0)];

    public void BeginFile(string name) => _name = name;

    public void Write(ReadOnlySpan<byte> bytes) => Bytes = [.. Bytes, .. bytes];

    public int Read(string file, long offsetBytes, Span<byte> into)
    {
        var length = Math.Min(into.Length, Bytes.Length - (int)offsetBytes);
        Bytes.AsSpan((int)offsetBytes, length).CopyTo(into);
        return length;
    }

    public void Commit()
    {
    }

    public void Dispose()
    {
    }
}
