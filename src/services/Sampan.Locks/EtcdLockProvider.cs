using System.Text.Json;
using Grpc.Core;
using Medallion.Threading;
using Sampan.Locking;

namespace Sampan;

/// <summary>
/// Locks that only one process of all holds. They use the protocol of <c>etcdctl lock</c>: the keys of the lock
/// <c>import</c> begin with <c>/sampan/locks/import/</c>.
/// </summary>
/// <remarks>
/// A process that was paused does not notice at once that it has lost a lock. So give the token of the handle
/// (<see cref="LockHandleExtensions.GetFencingToken"/>) to the receiver of your requests, which refuses smaller ones.
/// </remarks>
public sealed class EtcdLockProvider : IDistributedLockProvider
{
    private readonly string _owner =
        $$"""{"host":"{{JsonEncodedText.Encode(Environment.MachineName)}}","process":{{Environment.ProcessId}}}""";

    /// <summary>Creates a provider. Locks end with the session.</summary>
    public EtcdLockProvider(EtcdConnection connection, EtcdSharedSession session) =>
        (Connection, Session, Metrics) = (connection, session, new LockMetrics(connection.Meter));

    /// <summary>Creates a provider for the same program whose locks end with another session.</summary>
    internal EtcdLockProvider(EtcdLockProvider program, EtcdSharedSession session) =>
        (Connection, Session, Metrics) = (program.Connection, session, program.Metrics);

    /// <summary>The connection to the cluster.</summary>
    internal EtcdConnection Connection { get; }

    /// <summary>The session with which all locks of the process end.</summary>
    internal EtcdSharedSession Session { get; }

    /// <summary>What the program reports about its locks.</summary>
    internal LockMetrics Metrics { get; }

    /// <summary>Returns the lock with a name. It is not acquired yet.</summary>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public IDistributedLock CreateLock(string name) => Find(name);

    /// <summary>The lock with a name.</summary>
    internal EtcdLock Find(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new EtcdLock(this, name, $"{Connection.Root}/locks/{LockName.ToKeyPart(name)}/");
    }

    /// <summary>Creates a key for a lock, with the session of the process.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    internal Task<LockKey> CreateKeyAsync(string prefix, CancellationToken cancellation) =>
        CreateKeyAsync(prefix, _owner, cancellation);

    /// <summary>The same for a key that also states the number of shards of a leader service.</summary>
    internal Task<LockKey> CreateKeyAsync(string prefix, int shards, CancellationToken cancellation) =>
        CreateKeyAsync(prefix, $$"""{{_owner[..^1]}},"shards":{{shards}}}""", cancellation);

    private async Task<LockKey> CreateKeyAsync(string prefix, string value, CancellationToken cancellation)
    {
        while (true)
        {
            var session = await Session.GetAsync(cancellation).ConfigureAwait(false);
            var key = new LockKey(Connection, session, prefix, session.NextNumber(), value);
            try
            {
                await key.CreateAsync(cancellation).ConfigureAwait(false);
                return key;
            }
            catch (EtcdException exception) when (exception.Code == StatusCode.NotFound)
            {
                session.Lose("the cluster has ended its lease");
            }
            catch (EtcdException denial) when (denial.Code == StatusCode.PermissionDenied)
            {
                throw new EtcdException(
                    $"{denial.Message} for {prefix}. A service may use the locks whose names begin with SERVICE/, and "
                    + "those of `sampan grant SERVICE --lock NAME`.",
                    denial.Code,
                    denial);
            }
            catch
            {
                _ = key.DeleteAsync();
                throw;
            }
        }
    }
}
