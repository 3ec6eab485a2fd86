using Medallion.Threading;

namespace Sampan.Locking;

/// <summary>A lock that this process holds.</summary>
internal sealed class LockHandle(LockKey key) : IDistributedSynchronizationHandle
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private CancellationToken? _lost;
    private bool _isReleased;

    /// <summary>The revision that created the key.</summary>
    public long FencingToken => key.Revision;

    /// <summary>The lease with which the lock ends.</summary>
    public long Lease => key.Lease;

    /// <summary>Whether the session of the lock is lost, or its key was deleted.</summary>
    public bool IsLost
    {
        get
        {
            lock (_gate)
            {
                return key.IsSessionLost || _lost?.IsCancellationRequested == true;
            }
        }
    }

    /// <summary>
    /// Is canceled when the session is lost, or when another client has deleted the key of the lock. The key is watched
    /// from the first use of this property.
    /// </summary>
    public CancellationToken HandleLostToken
    {
        get
        {
            CancellationTokenSource lost;
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isReleased, this);
                if (_lost is { } known)
                {
                    return known;
                }

                lost = CancellationTokenSource.CreateLinkedTokenSource(key.SessionLost);
                _lost = lost.Token;
            }

            // The source is disposed when the lock is lost. Its token remains valid.
            var token = lost.Token;
            _ = WatchAsync(lost);
            return token;
        }
    }

    /// <summary>Releases the lock. Waits for the answer of the cluster, but at most for the request timeout.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_isReleased)
            {
                return;
            }

            _isReleased = true;
        }

        await key.DeleteAsync().ConfigureAwait(false);
    }

    /// <summary>Releases the lock and blocks the thread meanwhile.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async Task WatchAsync(CancellationTokenSource lost)
    {
        await key.WaitForDeletionAsync(lost.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isReleased;
        lock (_gate)
        {
            isReleased = _isReleased;
        }

        // The release deletes the key too, and then the lock is not lost.
        if (!isReleased)
        {
            await lost.CancelAsync().ConfigureAwait(false);
        }

        lost.Dispose();
    }
}
