using Sampan.MultiRaft.Abstractions;

namespace Sampan.Calls;

/// <summary>
/// Makes calls fail at once while the cluster is unavailable, except for one call at a time that tries it. Without
/// this, each cache miss would wait for the whole request timeout. Any thread.
/// </summary>
internal sealed class OutageGate(TimeProvider time)
{
    // A region without a leader also makes calls fail, so one failure proves no outage.
    private const int FailuresMin = 3;

    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(1);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private (RaftException Error, long At, int Count)? _failure;
    private bool _isTrying;

    /// <summary>Makes a call, or throws the error of the last one.</summary>
    public async Task<T> CallAsync<T>(Func<ValueTask<T>> call)
    {
        var isTrial = Enter();
        try
        {
            var result = await call().ConfigureAwait(false);
            Note(failure: null);
            return result;
        }
        catch (RaftException failure) when (failure.Code is RaftErrorCode.Unavailable or RaftErrorCode.TimedOut
            or RaftErrorCode.NoLeader or RaftErrorCode.ConnectionLost)
        {
            Note(failure);
            throw;
        }
        finally
        {
            lock (_gate)
            {
                _isTrying &= !isTrial;
            }
        }
    }

    private bool Enter()
    {
        lock (_gate)
        {
            if (_failure is not (var error, var at, >= FailuresMin))
            {
                return false;
            }

            return _isTrying || time.GetElapsedTime(at) < _pause
                ? throw new RaftException(
                    RaftErrorCode.Unavailable, RequestOutcome.NotApplied, $"The cache is unavailable: {error.Message}")
                : _isTrying = true;
        }
    }

    private void Note(RaftException? failure)
    {
        lock (_gate)
        {
            _failure = failure is null ? null : (failure, time.GetTimestamp(), (_failure?.Count ?? 0) + 1);
        }
    }
}
