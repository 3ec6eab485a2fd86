using System.Text.Json;
using Sampan.Registry;

namespace Sampan.Server.Gateways.Consul.Sessions;

/// <summary>Creates, renews and ends sessions. Any thread.</summary>
internal sealed class SessionStore(EtcdConnection connection) : IAsyncDisposable
{
    // Each one needs a request every few seconds.
    private const int OwnMax = 1_000;

    private static readonly TimeSpan _ownTtl = TimeSpan.FromSeconds(15);

    private readonly ClusterRequests _requests = new(connection);

    // Guards _own.
    private readonly Lock _gate = new();

    // The leases of sessions without a TTL, which this server renews. They end with it.
    private readonly Dictionary<string, EtcdSession> _own = new(StringComparer.Ordinal);

    /// <summary>The keys of all sessions.</summary>
    public EtcdRange Range { get; } = EtcdRange.Prefix(new ConsulKeys(connection.Root).Sessions);

    /// <summary>The key of a session.</summary>
    public string KeyOf(string id) => Range.Text + id;

    /// <summary>Begins a session. Returns its ID.</summary>
    public async Task<string> CreateAsync(ConsulSession session, CancellationToken cancellation)
    {
        var id = $"{Guid.NewGuid()}";
        if (session.Ttl is { } ttl)
        {
            var lease = await _requests.GrantLeaseAsync(LeaseOf(ttl, session.LockDelay), cancellation)
                .ConfigureAwait(false);
            await WriteAsync(id, session, lease, cancellation).ConfigureAwait(false);
            return id;
        }

        var own = await OpenAsync(session.LockDelay, cancellation).ConfigureAwait(false);
        var isWritten = false;
        try
        {
            await WriteAsync(id, session, own.LeaseId, cancellation).ConfigureAwait(false);
            isWritten = true;
        }
        finally
        {
            if (!isWritten)
            {
                // No client knows the session, so none would end it.
                await own.DisposeAsync().ConfigureAwait(false);
            }
        }

        lock (_gate)
        {
            _own.Add(id, own);
        }

        return id;
    }

    /// <summary>Returns all sessions with their keys, by their IDs, and the revision at which they exist.</summary>
    public async Task<(long Revision, IReadOnlyDictionary<string, SessionWithKey> All)> ReadAsync(
        CancellationToken cancellation)
    {
        var keys = await connection.ReadAsync(Range, cancellation).ConfigureAwait(false);
        return (keys.Revision, keys.All.Values.Select(Read).OfType<SessionWithKey>()
            .ToDictionary(found => found.Key.Key[Range.Text.Length..], StringComparer.Ordinal));
    }

    /// <summary>Returns a session; null if it does not exist or has ended.</summary>
    public async Task<SessionWithKey?> FindAsync(string id, CancellationToken cancellation)
    {
        var keys = await connection.ReadAsync(EtcdRange.Key(KeyOf(id)), cancellation).ConfigureAwait(false);
        return keys.Find(KeyOf(id)) is { } key ? Read(key) : null;
    }

    /// <summary>Renews a session and returns it; null if it has ended.</summary>
    public async Task<SessionWithKey?> RenewAsync(string id, CancellationToken cancellation) =>
        await FindAsync(id, cancellation).ConfigureAwait(false) is { } found
        && await _requests.RenewLeaseAsync(found.Key.Lease, cancellation).ConfigureAwait(false)
            ? found
            : null;

    /// <summary>Ends a session, if it exists. So its keys are released or deleted.</summary>
    public async Task DestroyAsync(string id, CancellationToken cancellation)
    {
        if (await FindAsync(id, cancellation).ConfigureAwait(false) is { } found)
        {
            await _requests.RevokeLeaseAsync(found.Key.Lease, cancellation).ConfigureAwait(false);
        }

        EtcdSession? own;
        lock (_gate)
        {
            _own.Remove(id, out own);
        }

        if (own is not null)
        {
            await own.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        List<EtcdSession> own;
        lock (_gate)
        {
            own = [.. _own.Values];
            _own.Clear();
        }

        await Task.WhenAll(own.Select(session => session.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    private static SessionWithKey? Read(EtcdKeyValue key) =>
        RecordReader.Read(key, ConsulJson.Readable.ConsulSession) is { } session
            ? new SessionWithKey(key, session)
            : null;

    // Consul ends a session after one to two times its TTL. Clients such as Patroni rely on the longer time.
    private static TimeSpan LeaseOf(TimeSpan ttl, TimeSpan lockDelay) =>
        TimeSpan.FromSeconds(Math.Max(1, Math.Floor(((2 * ttl) + lockDelay).TotalSeconds)));

    private async Task WriteAsync(string id, ConsulSession session, long lease, CancellationToken cancellation)
    {
        var value = JsonSerializer.Serialize(session, ConsulJson.Readable.ConsulSession);
        await connection.WriteAsync(new EtcdTransaction().Put(KeyOf(id), value, revision: 0, lease), cancellation)
            .ConfigureAwait(false);
    }

    private async Task<EtcdSession> OpenAsync(TimeSpan lockDelay, CancellationToken cancellation)
    {
        lock (_gate)
        {
            foreach (var (ended, _) in _own.Where(session => session.Value.IsLost).ToList())
            {
                _own.Remove(ended);
            }

            if (_own.Count >= OwnMax)
            {
                throw ConsulRequest.Wrong($"TTL is missing; this server already has {OwnMax} sessions without one.");
            }
        }

        return await _requests.OpenSessionAsync(LeaseOf(_ownTtl / 2, lockDelay), cancellation).ConfigureAwait(false);
    }
}
