using Sampan.Connections;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>
/// When an instance reads each bucket of the index next, and from where. This is all that it keeps of waiting sagas.
/// Any thread.
/// </summary>
/// <param name="changed">Is set when a bucket must be read earlier than before.</param>
internal sealed class DueBuckets(Signal changed)
{
    // Guards the arrays. Invariant: each entry that this instance has not looked at lies at or after the cursor of its
    // bucket, or the watch is still to report it, or a read that has taken the cursor is in progress.
    private readonly Lock _gate = new();
    private readonly Cursor?[] _cursors = new Cursor?[SagaKeys.BucketCount];
    private readonly bool[] _isTaken = new bool[SagaKeys.BucketCount];

    /// <summary>Is set when <see cref="Next"/> has become earlier.</summary>
    public Signal Changed => changed;

    /// <summary>When a bucket must be read that is not being read; null if none must.</summary>
    public long? Next
    {
        get
        {
            lock (_gate)
            {
                return _cursors.Where((_, bucket) => !_isTaken[bucket]).Min(cursor => cursor?.At);
            }
        }
    }

    /// <summary>Notes an entry with a time.</summary>
    public void Note(int bucket, long time)
    {
        if (time != SagaKeys.Never)
        {
            Note(bucket, new Cursor(SagaKeys.TextOf(time), time));
        }
    }

    /// <summary>Notes that the entries from a place on must be read at a time.</summary>
    public void Note(int bucket, Cursor cursor)
    {
        bool isEarlier;
        lock (_gate)
        {
            var known = _cursors[bucket];
            isEarlier = !(known?.At <= cursor.At);
            _cursors[bucket] = known is { } other
                ? new Cursor(
                    string.CompareOrdinal(other.From, cursor.From) < 0 ? other.From : cursor.From,
                    Math.Min(other.At, cursor.At))
                : cursor;
        }

        if (isEarlier)
        {
            changed.Set();
        }
    }

    /// <summary>
    /// Takes the cursors that are due. The caller notes where each continues, and returns its bucket.
    /// </summary>
    public List<(int Bucket, Cursor Cursor)> Take(long now)
    {
        List<(int, Cursor)> due = [];
        lock (_gate)
        {
            for (var bucket = 0; bucket < _cursors.Length; bucket++)
            {
                if (!_isTaken[bucket] && _cursors[bucket] is { } cursor && cursor.At <= now)
                {
                    due.Add((bucket, cursor));
                    _cursors[bucket] = null;
                    _isTaken[bucket] = true;
                }
            }
        }

        return due;
    }

    /// <summary>Notes that the read of a bucket is over.</summary>
    public void Return(int bucket)
    {
        lock (_gate)
        {
            _isTaken[bucket] = false;
        }

        changed.Set();
    }

    /// <summary>A place in the index of a bucket.</summary>
    /// <param name="From">The beginning of <c>TIME/ID</c>.</param>
    /// <param name="At">When to read from there.</param>
    internal readonly record struct Cursor(string From, long At);
}
