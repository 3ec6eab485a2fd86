namespace Sampan.Balancing;

/// <summary>
/// Follows the reads of a response, and reports its first data and its end, each at most once and in this order. Any
/// thread, because a deadline disposes the response during a read.
/// </summary>
internal sealed class StreamProgress(Action began, Action<StreamEnd> ended)
{
    // Guards the fields below, and orders the reports.
    private readonly Lock _gate = new();
    private bool _isWaiting;
    private bool _hasBegun;
    private bool _hasEnded;

    /// <summary>A read begins.</summary>
    public void Wait()
    {
        lock (_gate)
        {
            _isWaiting = true;
        }
    }

    /// <summary>A read has returned data.</summary>
    public void Receive()
    {
        lock (_gate)
        {
            _isWaiting = false;
            if (!_hasBegun && !_hasEnded)
            {
                _hasBegun = true;
                began();
            }
        }
    }

    /// <summary>The caller has canceled a read, or has disposed the response.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            End(_isWaiting ? StreamEnd.LeftWaiting : StreamEnd.Left);
        }
    }

    /// <summary>The response has ended.</summary>
    public void End(StreamEnd end)
    {
        lock (_gate)
        {
            if (!_hasEnded)
            {
                _hasEnded = true;
                ended(end);
            }
        }
    }
}
