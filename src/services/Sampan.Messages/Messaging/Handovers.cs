using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>
/// Locks the partitions in which a call still runs after a rebalance. Only the consumer's thread, which it blocks.
/// </summary>
/// <remarks>
/// A rebalance waits for every member of the group, so one long call would stop all topics of the service.
/// <list type="number">
/// <item>The previous owner writes a lock for the partition before it lets the rebalance continue.</item>
/// <item>The next owner reads the locks before it gets messages, and holds back those of a locked partition.</item>
/// <item>After its call, the previous owner commits its offset and deletes the lock. A crash ends the lease.</item>
/// </list>
/// </remarks>
internal sealed class Handovers(QueueClient client, EtcdSharedSession shared, HandlerSettings settings) : IHandovers
{
    /// <summary>The end of the client ID of consumers that respect these locks.</summary>
    public const string Mark = "+handover";

    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(5);

    private readonly string _prefix = $"{shared.Connection.Root}/locks/handover.{settings.Group}.";
    private readonly HashSet<TopicPartition> _mayExist = [];

    /// <inheritdoc/>
    public bool TryLock(IEnumerable<TopicPartition> partitions) => TryRun(async stop =>
    {
        var group = client.DescribeGroup(settings.Group ?? string.Empty);
        if (group?.Members.TrueForAll(member => member.ClientId.EndsWith(Mark, StringComparison.Ordinal)) != true)
        {
            return false;
        }

        // This fails for a user without permission, who could not delete a lock either.
        await shared.Connection.WriteAsync(new EtcdTransaction().Delete(EtcdRange.Key(_prefix)), stop)
            .ConfigureAwait(false);
        var lease = (await shared.GetAsync(stop).ConfigureAwait(false)).LeaseId;
        foreach (var partition in partitions)
        {
            _mayExist.Add(partition);
            var key = FormattableString.Invariant($"{LockOf(partition)}{lease:x}");
            var write = new EtcdTransaction().Put(key, Environment.MachineName, revision: 0, lease);
            await shared.Connection.WriteAsync(write, stop).ConfigureAwait(false);
        }

        return true;
    });

    /// <inheritdoc/>
    public bool TryUnlock(TopicPartition partition) => !_mayExist.Contains(partition) || (TryRun(async stop =>
    {
        var deletion = new EtcdTransaction().Delete(EtcdRange.Prefix(LockOf(partition)));
        return (await shared.Connection.WriteAsync(deletion, stop).ConfigureAwait(false)).IsApplied;
    }) && _mayExist.Remove(partition));

    /// <inheritdoc/>
    public HashSet<TopicPartition>? FindLocked(IEnumerable<TopicPartition> partitions)
    {
        HashSet<TopicPartition> locked = [];
        return TryRun(async stop =>
        {
            var found = await shared.Connection.ReadAsync(EtcdRange.Prefix(_prefix + settings.Topic), stop)
                .ConfigureAwait(false);
            locked.UnionWith(partitions.Where(partition => found.All.Values.Any(
                key => key.Lease != 0 && key.Key.StartsWith(LockOf(partition), StringComparison.Ordinal))));
            return true;
        }) ? locked : null;
    }

    private string LockOf(TopicPartition partition) =>
        FormattableString.Invariant($"{_prefix}{partition.Topic}.{partition.Partition.Value}/");

    private bool TryRun(Func<CancellationToken, Task<bool>> call)
    {
        using var limit = new CancellationTokenSource(_limit, client.Time);
        try
        {
            return call(limit.Token).GetAwaiter().GetResult();
        }
        catch (Exception failure)
            when (failure is EtcdException or OperationCanceledException or ObjectDisposedException)
        {
            Log.NoHandover(client.Logger, settings.Topic, failure.Message);
            return false;
        }
    }
}
