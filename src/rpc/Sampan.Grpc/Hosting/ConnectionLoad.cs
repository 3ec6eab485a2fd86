namespace Sampan.Grpc.Hosting;

/// <summary>
/// The calls of one HTTP/2 connection, as a feature of its requests (docs/internals/rpc.md). Thread-safe.
/// </summary>
/// <remarks>
/// The web server keeps a call until it has sent the response, and never reports that for a small one. So this counts
/// the responses since the connection last sent a part of any response.
/// </remarks>
internal sealed class ConnectionLoad(TimeProvider time)
{
    /// <summary>The memory that the web server needs for a call.</summary>
    public const int CallBytes = 10 * 1024;

    private const int UnsentMax = 256;

    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(1);

    // Guards all fields below. No other lock is taken, except that of the clock.
    private readonly Lock _gate = new();
    private int _open;
    private int _unsent;
    private long _triedAt;

    // Exists while there are too many unsent responses.
    private (TaskCompletionSource Ended, long Since)? _backlog;

    /// <summary>Is incomplete while many responses wait for the client.</summary>
    public Task CaughtUp
    {
        get
        {
            lock (_gate)
            {
                return _backlog?.Ended.Task ?? Task.CompletedTask;
            }
        }
    }

    /// <summary>
    /// Counts a call. Returns how many are open with it, and whether the client has stopped accepting responses.
    /// </summary>
    public (int Open, bool IsStalled) BeginCall()
    {
        lock (_gate)
        {
            var isStalled = _backlog is { Since: var since } && time.GetElapsedTime(since) >= _patience;
            if (isStalled && time.GetElapsedTime(_triedAt) >= _patience)
            {
                // The client may have reset all those calls. Only a further response can show that.
                _triedAt = time.GetTimestamp();
                isStalled = false;
            }

            return (++_open, isStalled);
        }
    }

    /// <summary>Counts the end of a call.</summary>
    /// <param name="hasData">Whether its last bytes need the client's window, unlike a status alone.</param>
    public void EndCall(bool hasData)
    {
        lock (_gate)
        {
            _open--;
            if (hasData && ++_unsent == UnsentMax)
            {
                _backlog = (new(TaskCreationOptions.RunContinuationsAsynchronously), time.GetTimestamp());
            }
        }
    }

    /// <summary>Notes that the connection has sent a part of a response.</summary>
    public void NoteSent()
    {
        lock (_gate)
        {
            _unsent = 0;
            _backlog?.Ended.SetResult();
            _backlog = null;
        }
    }
}
