using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>The attached files of one store, in memory. Every snapshot names the same files.</summary>
internal sealed class MemoryAttachedFiles(IReadOnlyDictionary<string, int> lengths) : IAttachedFiles
{
    /// <summary>The files.</summary>
    public SortedDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of sources and sinks that are not disposed.</summary>
    public int Open { get; private set; }

    /// <summary>The bytes that were received.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>Whether a sink has reported that nothing is missing.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Called with the name of each operation. It can throw.</summary>
    public Action<string>? OnCall { get; set; }

    /// <summary>Whether a sink is still checking its files.</summary>
    public Func<bool> IsChecking { get; set; } = () => false;

    /// <summary>The snapshot whose files were opened last.</summary>
    public ISnapshotSource? LastSent { get; private set; }

    /// <inheritdoc/>
    public IAttachedSource OpenAttached(GroupId group, ISnapshotSource snapshot)
    {
        LastSent = snapshot;
        OnCall?.Invoke("open");
        Open++;
        return new Use(this, lengths);
    }

    /// <inheritdoc/>
    public IAttachedSink ReceiveAttached(GroupId group, ISnapshotSource snapshot)
    {
        foreach (var file in snapshot.Files)
        {
            Assert.Equal(file.LengthBytes, snapshot.Read(file.Name, 0, new byte[file.LengthBytes + 1]));
        }

        OnCall?.Invoke("receive");
        Open++;
        return new Use(this, lengths);
    }

    private sealed class Use(MemoryAttachedFiles owner, IReadOnlyDictionary<string, int> lengths)
        : IAttachedSource, IAttachedSink
    {
        public void Read(string file, long offsetBytes, Span<byte> into)
        {
            owner.OnCall?.Invoke("read");
            owner.Files[file].AsSpan((int)offsetBytes, into.Length).CopyTo(into);
        }

        public AttachedRange? NextMissing()
        {
            owner.OnCall?.Invoke("next");
            if (owner.IsChecking())
            {
                return AttachedRange.NotYet;
            }

            foreach (var (name, length) in lengths)
            {
                var present = owner.Files.GetValueOrDefault(name, []).Length;
                if (present < length)
                {
                    return new AttachedRange(name, present, length - present);
                }
            }

            owner.IsComplete = true;
            return null;
        }

        public void Write(string file, long offsetBytes, ReadOnlySpan<byte> bytes)
        {
            owner.OnCall?.Invoke("write");
            var present = owner.Files.GetValueOrDefault(file, []);
            Assert.Equal(present.Length, offsetBytes);
            owner.Files[file] = [.. present, .. bytes];
            owner.ReceivedBytes += bytes.Length;
        }

        public void Dispose() => owner.Open--;
    }
}
