using Microsoft.Extensions.Logging;
using Sampan.Connections;

namespace Sampan.Locking;

/// <summary>
/// The alarm of a leader service that does not stop. It has the lease of the lock, so it also ends with the process.
/// </summary>
/// <param name="connection">The connection to the cluster.</param>
/// <param name="service">The name of the leader service.</param>
/// <param name="handle">The lock that the instance keeps.</param>
/// <param name="logger">The log.</param>
internal sealed class HandOverAlarm(EtcdConnection connection, string service, LockHandle handle, ILogger logger)
{
    private readonly string _key =
        $"{new AlarmKeys(connection.Root).ItemsOf(AlarmKeys.NameOf($"leaders.{service}"))}{handle.FencingToken}";

    /// <summary>Keeps the alarm raised until the task has ended. It does not throw the task's exception.</summary>
    public async Task RaiseUntilAsync(Task stopped, string text)
    {
        // The key has the fencing token, so no other instance writes it. A comparison would need the right to read.
        await ChangeAsync(new EtcdTransaction().Overwrite(_key, text, handle.Lease)).ConfigureAwait(false);
        await stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ChangeAsync(new EtcdTransaction().Delete(EtcdRange.Key(_key))).ConfigureAwait(false);
    }

    private async Task ChangeAsync(EtcdTransaction change)
    {
        var delay = new RetryDelay(connection.Time);
        while (true)
        {
            try
            {
                await connection.CommitAsync(change, CancellationToken.None).ConfigureAwait(false);
                return;
            }
            catch (EtcdException exception) when (exception.IsRetryable && !handle.IsLost)
            {
                await delay.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                Log.AlarmFailed(logger, service, exception.Message);
                return;
            }
            catch (ObjectDisposedException)
            {
                // The application has closed the connection. The cluster deletes the key with the session.
                return;
            }
        }
    }
}
