using Sampan.Model;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Streams;

/// <summary>Encodes each large append of a round once for all followers. Any thread.</summary>
internal sealed class SharedAppends
{
    private const int KeptMax = 32;

    // Guards the frames of the round, each of which it holds. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly Queue<EntryFrames> _kept = new();

    /// <summary>Returns the frames of a large append, which the caller must release; null for a small one.</summary>
    public EntryFrames? Encode(IReadOnlyList<Entry> entries)
    {
        var sizeBytes = 0;
        for (var i = 0; i < entries.Count; i++)
        {
            sizeBytes += RaftMessageCodec.EntryHeaderBytes + entries[i].Payload.Length;
        }

        return sizeBytes < OutboundQueue.LargeBytes ? null : Find(entries) ?? Keep(new EntryFrames(entries, sizeBytes));
    }

    /// <summary>Ends a round.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            while (_kept.TryDequeue(out var frames))
            {
                frames.Release();
            }
        }
    }

    private EntryFrames? Find(IReadOnlyList<Entry> entries)
    {
        lock (_gate)
        {
            var found = _kept.FirstOrDefault(frames => frames.Has(entries));
            found?.Hold();
            return found;
        }
    }

    private EntryFrames Keep(EntryFrames frames)
    {
        frames.Hold();
        lock (_gate)
        {
            _kept.Enqueue(frames);
            if (_kept.Count > KeptMax)
            {
                _kept.Dequeue().Release();
            }
        }

        return frames;
    }
}
