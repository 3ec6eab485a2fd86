using Grpc.Core;
using Microsoft.Extensions.Hosting;

namespace Sampan.Messaging;

/// <summary>
/// Keeps applications with different roots from sharing a consumer group, in which each would take messages of the
/// other. Each instance writes its root under the group's name, with its lease.
/// </summary>
internal sealed class GroupClaim(
    QueueClient client, EtcdSharedSession shared, Func<IEnumerable<string>> groups) : BackgroundService
{
    private const string DefaultRoot = Base.NameScope.DefaultRoot;
    private const string Alarm = "handlers.environments";

    private static readonly TimeSpan _startLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource<string?> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _claimedLease;

    private string Root => shared.Connection.Root;

    /// <summary>Throws for a conflict, unless this is the default environment or the cluster does not answer.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
        await ((Task)_first.Task).WaitAsync(_startLimit, client.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Root is not DefaultRoot && _first.Task.IsCompleted && await _first.Task.ConfigureAwait(false) is { } text)
        {
            await StopAsync(cancellationToken).ConfigureAwait(false);
            throw new InvalidOperationException(text);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                var conflict = await ClaimAsync(stoppingToken).ConfigureAwait(false);
                _first.TrySetResult(conflict);
                client.Stalls.Set(Alarm, string.Empty, conflict);
            }
            catch (EtcdException failure) when (failure.Code is StatusCode.PermissionDenied)
            {
                // In a cluster with users, the permissions separate the environments.
                _first.TrySetResult(null);
                return;
            }
            catch (EtcdException)
            {
                _first.TrySetResult(null);
            }

            await Task.Delay(_interval, client.Time, stoppingToken).ConfigureAwait(false);
        }
    }

    // Returns the conflict, or null. The read follows the write, so one of two instances sees the other.
    private async Task<string?> ClaimAsync(CancellationToken stop)
    {
        var (connection, lease) = (shared.Connection, (await shared.GetAsync(stop).ConfigureAwait(false)).LeaseId);
        string? conflict = null;
        foreach (var group in groups())
        {
            var prefix = $"{DefaultRoot}/environments/{group}/";
            var own = FormattableString.Invariant($"{prefix}{lease:x}");
            var claim = new EtcdTransaction().Put(own, Root, revision: 0, lease);
            if (_claimedLease != lease)
            {
                await connection.WriteAsync(claim, stop).ConfigureAwait(false);
            }

            var claims = await connection.ReadAsync(EtcdRange.Prefix(prefix), stop).ConfigureAwait(false);
            conflict ??= claims.All.Values
                .Where(other => other.Lease != 0 && !string.Equals(other.Text, Root, StringComparison.Ordinal))
                .Select(other => $"The consumer group {group} is used with the Root {Root} and with the Root "
                    + $"{PlainText.Name(other.Text)}, so each environment takes messages of the other. Set "
                    + $"{MessageFormat.PrefixSetting} in one of them, for example to \"staging-\".").FirstOrDefault();
        }

        _claimedLease = lease;
        return conflict;
    }
}
