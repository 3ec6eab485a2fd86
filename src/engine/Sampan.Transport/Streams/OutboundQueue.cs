using System.Buffers;
using Sampan.Model;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Streams;

/// <summary>
/// The queued messages of a stream as frames, by priority class. Their memory is reused, because at a high load it
/// would be most of what a store allocates. Not thread-safe: the stream's writer guards it.
/// </summary>
internal sealed class OutboundQueue
{
    /// <summary>The size from which an append is large.</summary>
    public const int LargeBytes = 64 * 1024;

    // Large appends have a queue of their own, behind those of the priority classes.
    private const int Large = PriorityClasses.Count;

    private readonly PeerTransportOptions _options;
    private readonly Queue<Waiting>[] _queues = [new(), new(), new(), new()];
    private readonly int[] _positions = new int[Large + 1];

    // Queued bytes by kind of message.
    private readonly long[] _bytes = new long[(int)Traffic.Answer + 1];

    // The queued appends of each group, and the queue with its last one.
    private readonly Dictionary<GroupId, (long Bytes, int Queue)> _groups = [];

    // Whether a large append is partly taken.
    private bool _isInLarge;

    /// <summary>Creates an empty queue.</summary>
    public OutboundQueue(PeerTransportOptions options) => _options = options;

    /// <summary>The number of queued bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The used part of the limit of the kind of message that is closest to its own.</summary>
    public double Usage
    {
        get
        {
            var usage = 0.0;
            for (var traffic = 0; traffic < _bytes.Length; traffic++)
            {
                usage = Math.Max(usage, (double)_bytes[traffic] / BytesMaxOf((Traffic)traffic));
            }

            return usage;
        }
    }

    /// <summary>
    /// Adds a message, or the head of an append and its entries. Returns false if the limit of its kind, or of its
    /// group, is reached.
    /// </summary>
    public bool TryAdd(Traffic traffic, GroupId group, ReadOnlySpan<byte> message, EntryFrames? entries = null)
    {
        var ownLength = FrameFormat.LengthOfAll(message.Length);
        var length = ownLength + (entries?.Length ?? 0);
        // If nothing else is queued, a message may exceed the limit.
        ref var bytes = ref _bytes[(int)traffic];
        if (bytes > 0 && bytes + length > BytesMaxOf(traffic))
        {
            return false;
        }

        var priority = PriorityClasses.Of(traffic);
        int queue = priority;
        if (traffic == Traffic.Append)
        {
            var queued = _groups.GetValueOrDefault(group);
            if (queued.Bytes > 0 && queued.Bytes + length > _options.GroupAppendBytesMax)
            {
                return false;
            }

            // Small appends overtake the large ones of other groups, but never those of their own group.
            queue = length >= LargeBytes || queued.Queue == Large ? Large : queue;
            _groups[group] = (queued.Bytes + length, queue);
        }

        bytes += length;
        Bytes += length;
        var frames = ArrayPool<byte>.Shared.Rent(ownLength);
        FrameFormat.Cut(message, priority, frames, entries is null ? FrameKind.Last : FrameKind.Part);
        _queues[queue].Enqueue(new Waiting(traffic, group, frames, ownLength, Shared: null));
        if (entries is not null)
        {
            entries.Hold();
            _queues[queue].Enqueue(new Waiting(traffic, group, entries.Frames, entries.Length, entries));
        }

        return true;
    }

    /// <summary>
    /// Fills a buffer with complete frames, starting with the lowest priority class, and returns the number of bytes.
    /// </summary>
    public int Take(Span<byte> into)
    {
        var count = 0;
        while (FindNext() is { } queue)
        {
            var first = _queues[queue].Peek();
            var rest = first.Frames.AsSpan(_positions[queue]);
            var frame = rest[..FrameFormat.LengthOf(rest)];
            if (frame.Length > into.Length - count)
            {
                break;
            }

            frame.CopyTo(into[count..]);
            count += frame.Length;
            _isInLarge = queue == Large ? FrameFormat.KindOf(frame) == FrameKind.Part : _isInLarge;
            Advance(queue, first, frame.Length);
        }

        return count;
    }

    private int? FindNext()
    {
        // The frames of two messages of one priority class must not be interleaved.
        var data = _isInLarge ? Large : PriorityClasses.Data;
        foreach (var queue in (ReadOnlySpan<int>)[PriorityClasses.Control, data, Large, PriorityClasses.Snapshot])
        {
            if (_queues[queue].Count > 0)
            {
                return queue;
            }
        }

        return null;
    }

    private long BytesMaxOf(Traffic traffic) => traffic switch
    {
        Traffic.Control => _options.ControlBytesMax,
        Traffic.Append => _options.AppendBytesMax,
        Traffic.Forward => _options.ForwardBytesMax,
        Traffic.Answer => _options.AnswerBytesMax,
        _ => _options.SnapshotBytesMax,
    };

    private void Advance(int queue, Waiting message, int count)
    {
        _positions[queue] += count;
        _bytes[(int)message.Traffic] -= count;
        Bytes -= count;
        if (message.Traffic == Traffic.Append)
        {
            var (queued, last) = _groups[message.Group];
            _groups[message.Group] = (queued - count, last);
            if (queued == count)
            {
                _groups.Remove(message.Group);
            }
        }

        if (_positions[queue] < message.Length)
        {
            return;
        }

        _positions[queue] = 0;
        _queues[queue].Dequeue();
        if (message.Shared is { } shared)
        {
            shared.Release();
        }
        else
        {
            ArrayPool<byte>.Shared.Return(message.Frames);
        }
    }

    private readonly record struct Waiting(
        Traffic Traffic, GroupId Group, byte[] Frames, int Length, EntryFrames? Shared);
}
