namespace Sampan.Messaging;

/// <summary>
/// Chooses the offset that one partition commits, and keeps its <see cref="HoldRecord"/> while a key is behind. Only
/// the consumer's thread.
/// </summary>
/// <remarks>
/// A record applies only to the two offsets that it names. So while there is one, the offset moves only right after a
/// new record has named it. If a record cannot be written, the offset moves anyway, and a restart repeats messages.
/// </remarks>
/// <param name="work">The messages of the partition.</param>
/// <param name="time">The clock.</param>
/// <param name="tryWrite">Replaces or deletes the record, and returns whether it has.</param>
internal sealed class PartitionCommits(PartitionWork work, TimeProvider time, Func<string?, bool> tryWrite)
{
    // Shorter holds need no record. After a crash, the messages of at most this time are repeated.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(10);

    // A large record is written less often, because etcd keeps the history of a key.
    private const int BytesPerSecond = 1024;

    private Position? _chosen;
    private bool _isBehind;
    private long _changedAt;
    private bool _mayExist;

    // The stored record, while the offset must stay at the one that it names.
    private string? _written;

    /// <summary>Continues with the record of the previous owner.</summary>
    public void Continue(HoldRecord record, Position committed)
    {
        _chosen = committed;
        _isBehind = true;
        _changedAt = time.GetTimestamp();
        _mayExist = true;
        _written = record.Write();
    }

    /// <summary>Returns the position to commit; null before the first message.</summary>
    /// <param name="state">The state of the partition.</param>
    /// <param name="isLast">Whether the next owner may read the record before this is called again.</param>
    public Position? Choose(PartitionWork.State state, bool isLast)
    {
        if (state.Done is not { } done)
        {
            return null;
        }

        if (state.IsBehind != _isBehind)
        {
            _isBehind = state.IsBehind;
            _changedAt = time.GetTimestamp();
            _written = null;
        }

        var pause = _interval + TimeSpan.FromSeconds((_written?.Length ?? 0) / BytesPerSecond);
        var isDue = time.GetElapsedTime(_changedAt) >= pause;
        if (_isBehind && (isDue || isLast))
        {
            return _chosen = Write((_chosen ?? done).Offset);
        }

        // The record stays for an interval after the hold, until the offset has been committed.
        if (!_isBehind && isDue && _mayExist)
        {
            _mayExist = !tryWrite(null);
            _changedAt = time.GetTimestamp();
        }

        if (_written is null)
        {
            _chosen = done;
        }

        return _chosen;
    }

    private Position Write(long committed)
    {
        var (record, done) = work.CreateRecord(committed);
        var text = record.Write();

        // An unchanged record is passed on too, because it must be stored again in a new tenure.
        _mayExist = true;
        _written = tryWrite(text) ? text : null;
        _changedAt = time.GetTimestamp();
        return done;
    }
}
