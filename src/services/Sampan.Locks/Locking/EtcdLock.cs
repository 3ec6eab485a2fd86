using System.Diagnostics;
using Medallion.Threading;
using Sampan.Ambient;

namespace Sampan.Locking;

/// <summary>A lock in a cluster.</summary>
internal sealed class EtcdLock(EtcdLockProvider provider, string name, string prefix) : IDistributedLock
{
    /// <inheritdoc/>
    public string Name => name;

    /// <summary>The provider of the lock.</summary>
    public EtcdLockProvider Provider => provider;

    /// <summary>The beginning of the keys of the lock.</summary>
    public string Prefix => prefix;

    /// <summary>Waits for the lock. Returns null if it is not free within the timeout.</summary>
    /// <exception cref="EtcdException">The cluster refused a request or did not answer.</exception>
    public async Task<LockHandle?> TakeAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeout, Provider.Connection.Time);
        while (true)
        {
            var key = await Provider.CreateKeyAsync(Prefix, cancellation).ConfigureAwait(false);
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(
                limit.Token, key.SessionLost, cancellation);
            try
            {
                if (await key.WaitAsync(waiting.Token, cancellation).ConfigureAwait(false) && !key.IsSessionLost)
                {
                    return new LockHandle(key);
                }
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // The time is over, or the session is lost.
            }
            catch
            {
                _ = key.DeleteAsync();
                throw;
            }

            // Awaited, because the next attempt of this process would wait for the key.
            await key.DeleteAsync().ConfigureAwait(false);
            if (limit.IsCancellationRequested)
            {
                return null;
            }

            // The session is lost, or an administrator has deleted the key. This process begins again at the end of the
            // queue.
        }
    }

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        // Thrown at once, and not when the caller awaits the result.
        var limit = Checked(timeout);
        return TryAsync();

        async ValueTask<IDistributedSynchronizationHandle?> TryAsync() =>
            await MeasureAsync(limit, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        var limit = Checked(timeout ?? Timeout.InfiniteTimeSpan);
        return WaitAsync();

        async ValueTask<IDistributedSynchronizationHandle> WaitAsync() =>
            await MeasureAsync(limit, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"The lock \"{name}\" was not free within {limit}.");
    }

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle? TryAcquire(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        TryAcquireAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle Acquire(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        AcquireAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();

    // Leader services wait for as long as another instance works, so their time is not measured.
    private async Task<LockHandle?> MeasureAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        await CurrentTransaction.RequireNoneAsync(RunningTransaction.LockProblem).ConfigureAwait(false);
        using var span = Provider.Connection.Activities.StartActivity("acquire lock", ActivityKind.Client);
        span?.SetTag("sampan.lock", name);
        var begin = Provider.Connection.Time.GetTimestamp();
        LockHandle? handle = null;
        try
        {
            handle = await TakeAsync(timeout, cancellation).ConfigureAwait(false);
            return handle;
        }
        finally
        {
            span?.SetTag("sampan.lock.acquired", handle is not null);
            Provider.Metrics.Waited(Provider.Connection.Time.GetElapsedTime(begin), handle is not null);
        }
    }

    private static TimeSpan Checked(TimeSpan timeout) =>
        timeout == Timeout.InfiniteTimeSpan || (timeout >= TimeSpan.Zero && timeout.TotalMilliseconds <= int.MaxValue)
            ? timeout
            : throw new ArgumentOutOfRangeException(
                nameof(timeout), timeout, "It must be from 0 to 24 days, or Timeout.InfiniteTimeSpan.");
}
