using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>A complete snapshot in memory.</summary>
internal sealed class MemorySnapshot : ISnapshotSource
{
    private readonly Dictionary<string, byte[]> _contents;
    private Func<Exception?>? _fault;

    /// <summary>Creates a snapshot with these files.</summary>
    public MemorySnapshot(SnapshotMeta meta, IReadOnlyList<SnapshotFile> files, Dictionary<string, byte[]> contents)
    {
        Meta = meta;
        Files = files;
        _contents = contents;
    }

    /// <inheritdoc/>
    public SnapshotMeta Meta { get; }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Manifest { get; private init; }

    /// <inheritdoc/>
    public IReadOnlyList<SnapshotFile> Files { get; }

    /// <summary>Whether its reader has released it.</summary>
    public bool IsDisposed { get; private set; }

    /// <inheritdoc/>
    public int Read(string file, long offsetBytes, Span<byte> into)
    {
        if (_fault?.Invoke() is { } fault)
        {
            throw fault;
        }

        var rest = _contents[file].AsSpan((int)offsetBytes);
        var count = Math.Min(rest.Length, into.Length);
        rest[..count].CopyTo(into);
        return count;
    }

    /// <summary>Returns the same snapshot with a manifest.</summary>
    public MemorySnapshot WithManifest(int number) =>
        new(Meta, Files, _contents) { Manifest = BitConverter.GetBytes(number) };

    /// <summary>Opens the snapshot. Reads throw the given exception, if any.</summary>
    public MemorySnapshot Opened(Func<Exception?> fault) =>
        new(Meta, Files, _contents) { Manifest = Manifest, _fault = fault };

    /// <inheritdoc/>
    public void Dispose() => IsDisposed = true;
}
