using Microsoft.AspNetCore.Http;
using Sampan.Registry;
using Sampan.Server.Gateways.Consul.Sessions;

namespace Sampan.Server.Gateways.Consul.KeyValues;

/// <summary>Reads and writes the keys of Consul's clients. Any thread.</summary>
internal sealed class ConsulKeyStore(EtcdConnection connection, SessionStore sessions)
{
    private readonly ClusterRequests _requests = new(connection);

    /// <summary>The beginning of all keys in the cluster.</summary>
    public string Prefix { get; } = new ConsulKeys(connection.Root).Values;

    /// <summary>
    /// Reads keys. Those whose session has ended are released first, because no program may run when a session ends.
    /// </summary>
    public async Task<KeyValueView> ReadAsync(EtcdRange range, CancellationToken cancellation)
    {
        while (true)
        {
            var keys = await connection.ReadAsync(range, cancellation).ConfigureAwait(false);

            // The others are deleted with the lease of their session.
            var held = keys.All.Values.Where(key => key.Lease == 0)
                .Select(key => (Key: key, Value: ConsulValue.Read(key)))
                .Where(found => found.Value.Session is not null).ToList();
            if (held.Count == 0)
            {
                return new KeyValueView(keys, HasLocks: false);
            }

            // The write below requires that the key of the session is missing, so a wrong value counts as running too.
            var running = await connection.ReadAsync(sessions.Range, cancellation).ConfigureAwait(false);
            held.RemoveAll(found => running.Find(sessions.KeyOf($"{found.Value.Session}")) is not null);
            if (held.Count == 0)
            {
                return new KeyValueView(keys, HasLocks: true);
            }

            foreach (var (key, value) in held)
            {
                await connection.WriteAsync(
                    new EtcdTransaction()
                        .Put(key.Key, (value with { Session = null }).ToJson(), key.ModRevision)
                        .Require(sessions.KeyOf($"{value.Session}"), revision: 0),
                    cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Writes a key. Returns false if it has another revision than the client expects, or if another session holds it.
    /// </summary>
    public async Task<bool> PutAsync(KeyValueChange change, CancellationToken cancellation)
    {
        var key = Prefix + change.Key;
        while (true)
        {
            var found = (await ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false)).Keys.Find(key);
            var before = found is null ? new ConsulValue() : ConsulValue.Read(found);
            if (change.Revision is { } revision && revision != (ulong)(found?.ModRevision ?? 0))
            {
                return false;
            }

            var next = before.With(change.Value) with { Flags = change.Flags, Request = $"{Guid.NewGuid():N}" };
            var lease = found?.Lease ?? 0;
            var write = new EtcdTransaction();
            if (change.Acquire is { } session)
            {
                if (before.Session is { } holder && !string.Equals(holder, session, StringComparison.Ordinal))
                {
                    return false;
                }

                var owner = await sessions.FindAsync(session, cancellation).ConfigureAwait(false)
                    ?? throw new ConsulException(
                        StatusCodes.Status500InternalServerError, $"invalid session \"{session}\"");
                lease = owner.Session.IsDeleting ? owner.Key.Lease : 0;
                next = next with
                {
                    Session = session,
                    LockIndex = before.Session is null ? before.LockIndex + 1 : before.LockIndex,
                };
                write.Require(owner.Key.Key, owner.Key.ModRevision);
            }
            else if (change.Release is { } released)
            {
                if (!string.Equals(before.Session, released, StringComparison.Ordinal))
                {
                    return false;
                }

                (next, lease) = (next with { Session = null }, 0);
            }

            write.Put(key, next.ToJson(), found?.ModRevision ?? 0, lease);
            if ((await connection.WriteAsync(write, cancellation).ConfigureAwait(false)).IsApplied)
            {
                return true;
            }
        }
    }

    /// <summary>Deletes all keys of a range.</summary>
    public Task DeleteAsync(EtcdRange range, CancellationToken cancellation) =>
        _requests.DeleteAsync(range, cancellation);

    /// <summary>Deletes a key with this revision. Returns false if it has another one.</summary>
    public async Task<bool> DeleteAsync(string key, long revision, CancellationToken cancellation)
    {
        var result = await connection.WriteAsync(
            new EtcdTransaction().Delete(Prefix + key, revision), cancellation).ConfigureAwait(false);
        return result.IsApplied || result.Found.Find(Prefix + key) is null;
    }
}
