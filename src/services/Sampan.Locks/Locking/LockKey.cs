namespace Sampan.Locking;

/// <summary>
/// A key below the name of a lock, as in etcd's lock protocol. The oldest key holds the lock, and the others wait. The
/// revision that created the key is the fencing token.
/// </summary>
internal sealed class LockKey
{
    /// <summary>
    /// A member can execute a request that it did not answer in time. etcd gives up after 7 seconds. So a key whose
    /// creation was repeated is deleted again after this time.
    /// </summary>
    internal static readonly TimeSpan LateRequest = TimeSpan.FromSeconds(10);

    private readonly EtcdConnection _connection;
    private readonly EtcdSession _session;
    private readonly EtcdRange _queue;
    private readonly string _value;
    private Task<EtcdTransactionResult>? _creation;

    /// <summary>A key that does not exist yet.</summary>
    /// <param name="connection">The connection to the cluster.</param>
    /// <param name="session">The session with which the key is deleted.</param>
    /// <param name="prefix">The beginning of all keys of the lock.</param>
    /// <param name="number">Distinguishes the keys of one session.</param>
    /// <param name="value">Describes this process for administrators.</param>
    public LockKey(EtcdConnection connection, EtcdSession session, string prefix, long number, string value)
    {
        (_connection, _session, _value) = (connection, session, value);
        (_queue, Name) = (EtcdRange.Prefix(prefix), $"{prefix}{session.LeaseId:x}-{number}");
    }

    /// <summary>The key.</summary>
    public string Name { get; }

    /// <summary>The revision that created the key; 0 if it is not known.</summary>
    public long Revision { get; private set; }

    /// <summary>The lease with which the key is deleted.</summary>
    public long Lease => _session.LeaseId;

    /// <summary>Whether the session of the key is lost.</summary>
    public bool IsSessionLost => _session.IsLost;

    /// <summary>Is canceled when the session of the key is lost.</summary>
    public CancellationToken SessionLost => _session.Lost;

    /// <summary>Creates the key.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task CreateAsync(CancellationToken cancellation)
    {
        // The request itself is not canceled, because a canceled request can take effect. Deletion waits for its end.
        _creation = _connection.CommitAsync(
            new EtcdTransaction().Put(Name, _value, revision: 0, _session.LeaseId), CancellationToken.None);
        var created = await _creation.WaitAsync(cancellation).ConfigureAwait(false);
        Revision = created.Found.Find(Name)?.CreateRevision ?? created.Revision;
    }

    /// <summary>
    /// Waits until this key is the oldest one, which is read from the cluster. Returns false if the key does not exist
    /// any more.
    /// </summary>
    /// <param name="waiting">Cancels the wait for the key before this one.</param>
    /// <param name="cancellation">Cancels everything.</param>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> WaitAsync(CancellationToken waiting, CancellationToken cancellation)
    {
        while (true)
        {
            // This key and the one before it.
            var newest = await _connection.ReadNewestAsync(_queue, Revision, count: 2, cancellation)
                .ConfigureAwait(false);
            if (newest.Find(Name) is null)
            {
                return false;
            }

            if (newest.All.Values.FirstOrDefault(key => key.CreateRevision < Revision) is not { } previous)
            {
                return true;
            }

            await WaitForDeletionAsync(previous.Key, previous.CreateRevision, waiting).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until this key is deleted.</summary>
    public Task WaitForDeletionAsync(CancellationToken cancellation) =>
        WaitForDeletionAsync(Name, Revision, cancellation);

    /// <summary>
    /// Deletes the key. If the cluster does not answer, the deletion is repeated in the background until the session
    /// ends.
    /// </summary>
    public async Task DeleteAsync()
    {
        var isCreatedOnce = false;
        if (_creation is { } creation)
        {
            await ((Task)creation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isCreatedOnce = creation.IsCompletedSuccessfully
                && (await creation.ConfigureAwait(false)).Attempts == 1;
        }

        if (!_session.IsLost && (!await TryDeleteAsync().ConfigureAwait(false) || !isCreatedOnce))
        {
            _ = DeleteLaterAsync();
        }
    }

    private async Task DeleteLaterAsync()
    {
        try
        {
            do
            {
                await Task.Delay(LateRequest, _connection.Time, _session.Lost).ConfigureAwait(false);
            }
            while (!await TryDeleteAsync().ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            // The cluster deletes the key with the session.
        }
    }

    private async Task<bool> TryDeleteAsync()
    {
        try
        {
            EtcdTransactionResult result;
            var revision = Revision;
            do
            {
                result = await _connection.CommitAsync(
                    new EtcdTransaction().Delete(Name, revision), CancellationToken.None).ConfigureAwait(false);
                revision = result.Found.Find(Name)?.ModRevision ?? 0;
            }
            while (!result.IsApplied && revision > 0);

            return true;
        }
        catch (EtcdException exception)
        {
            Log.DeletionFailed(_connection.Logger, Name, exception.Message);
            return false;
        }
        catch (ObjectDisposedException)
        {
            // The program has closed the connection. The cluster deletes the key with the session.
            return true;
        }
    }

    private async Task WaitForDeletionAsync(string key, long createRevision, CancellationToken cancellation)
    {
        var cache = new KeyRangeCache(_connection, EtcdRange.Key(key));
        await using (cache.ConfigureAwait(false))
        {
            EtcdUpdate update;
            do
            {
                update = await cache.ReadNextAsync(cancellation).ConfigureAwait(false);
            }
            while (update.Keys.Find(key)?.CreateRevision == createRevision);
        }
    }
}
