using System.CommandLine;
using Sampan.Cli.Connections;
using Sampan.Io;

namespace Sampan.Cli.Regions;

/// <summary>
/// Lets one command at a time read and replace placement rules. The placement group can only replace a whole rule, and
/// a new kind of command would prevent a rollback of the members.
/// </summary>
internal static class RuleLock
{
    private const string Key = "/sampan/placement/lock";

    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(50);

    // Longer than the session of a command that has crashed.
    private static readonly TimeSpan _waitMax = TimeSpan.FromMinutes(1);
    private static readonly TimeProvider _time = new BootTimeProvider();

    /// <summary>Runs a change with the lock, and returns its exit code. Its token also ends with the lock.</summary>
    /// <exception cref="CommandException">The lock was not acquired, or was lost.</exception>
    public static async Task<int> RunAsync(
        ConnectionOptions options,
        ParseResult parsed,
        Func<CancellationToken, Task<int>> change,
        CancellationToken cancellation)
    {
        using var connection = new EtcdConnection(options.EtcdOptionsOf(parsed, _requestTimeout));
        await using var session = new EtcdSharedSession(connection);
        var lost = await AcquireAsync(connection, session, cancellation);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(lost, cancellation);
        try
        {
            return await change(either.Token);
        }
        catch (OperationCanceledException ended) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandException(
                "The lock of the rules was lost. Check the result with `sampan rule list`", ended);
        }
    }

    // Returns the token that reports the loss of the lock.
    private static async Task<CancellationToken> AcquireAsync(
        EtcdConnection connection, EtcdSharedSession shared, CancellationToken cancellation)
    {
        try
        {
            var session = await shared.GetAsync(cancellation);
            var owner = FormattableString.Invariant($"{Environment.MachineName} {session.LeaseId:x}");
            var put = new EtcdTransaction().Put(Key, owner, revision: 0, session.LeaseId);
            for (var begun = _time.GetTimestamp(); _time.GetElapsedTime(begun) < _waitMax;)
            {
                if ((await connection.CommitAsync(put, cancellation)).IsApplied)
                {
                    return session.Lost;
                }

                await Task.Delay(_interval, _time, cancellation);
            }
        }
        catch (EtcdException failure) when (failure.IsRetryable)
        {
            throw new CommandException($"Nothing was changed: {failure.Message}", failure);
        }
        catch (EtcdException)
        {
            // An application with embedded stores has no etcd keys, and full keys must not block a repair by a rule.
            return CancellationToken.None;
        }

        throw new CommandException($"Nothing was changed, because another command holds the etcd key {Key}. Try again");
    }
}
