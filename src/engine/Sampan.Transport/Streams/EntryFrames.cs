using System.Buffers;
using Sampan.Base;
using Sampan.Model;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Streams;

/// <summary>
/// The entries of a large append as the last frames of its message. The streams to all followers send these same
/// frames, each behind a frame with its own head. The memory returns to the pool when its last holder releases it.
/// </summary>
internal sealed class EntryFrames
{
    private readonly Entry _first;
    private readonly Entry _last;
    private int _holders = 1;

    // Only for the constructor: the start of the open frame, and the end of what is written.
    private int _frame;
    private int _end = FrameFormat.HeaderBytes;

    /// <summary>Encodes entries that have this size in a message. The caller is the first holder.</summary>
    public EntryFrames(IReadOnlyList<Entry> entries, int sizeBytes)
    {
        (_first, _last, Length) = (entries[0], entries[^1], FrameFormat.LengthOfAll(sizeBytes));
        Frames = ArrayPool<byte>.Shared.Rent(Length);
        var header = new ByteWriter(RaftMessageCodec.EntryHeaderBytes);
        for (var i = 0; i < entries.Count; i++)
        {
            header.Clear();
            RaftMessageCodec.WriteHeader(header, entries[i]);
            Write(header.Written);
            Write(entries[i].Payload.Span);
        }

        Invariant.Holds(_end == Length);
        FrameFormat.Seal(Frames.AsSpan(_frame.._end), FrameKind.Last, PriorityClasses.Data);
    }

    /// <summary>The memory that begins with the frames.</summary>
    public byte[] Frames { get; }

    /// <summary>The size of the frames.</summary>
    public int Length { get; }

    /// <summary>Whether these are its entries. One log has only one sequence of entries between two of them.</summary>
    public bool Has(IReadOnlyList<Entry> entries) =>
        ReferenceEquals(entries[0], _first) && ReferenceEquals(entries[^1], _last);

    /// <summary>Adds a holder. The caller is one already.</summary>
    public void Hold() => Interlocked.Increment(ref _holders);

    /// <summary>Removes a holder. If one never does this, the garbage collector frees the memory.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            ArrayPool<byte>.Shared.Return(Frames);
        }
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_end - _frame == FrameFormat.FrameBytesMax)
            {
                FrameFormat.Seal(Frames.AsSpan(_frame.._end), FrameKind.Part, PriorityClasses.Data);
                (_frame, _end) = (_end, _end + FrameFormat.HeaderBytes);
            }

            var part = bytes[..Math.Min(bytes.Length, _frame + FrameFormat.FrameBytesMax - _end)];
            part.CopyTo(Frames.AsSpan(_end));
            _end += part.Length;
            bytes = bytes[part.Length..];
        }
    }
}
