using System.Collections.Concurrent;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Health;

/// <summary>
/// Finds replicas that know their leader, but are still loading or applying what they have missed. Any thread.
/// </summary>
internal sealed class Readiness(StoreHost host)
{
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMilliseconds(500);

    // The replicas that have answered a read since the start.
    private readonly ConcurrentDictionary<GroupId, ReplicaId> _ready = new();

    /// <summary>Returns one of these groups whose replica has not answered a read yet, and cannot now.</summary>
    public async Task<GroupId?> FindLateAsync(IEnumerable<GroupStatus> groups, CancellationToken cancellation)
    {
        var untried = groups.Where(group => group.Leader != ReplicaId.None
            && _ready.GetValueOrDefault(group.Group) != group.Replica).ToArray();
        using var limit = new CancellationTokenSource(_timeLimit, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        await Task.WhenAll(untried.Select(group => TryAsync(group, either.Token))).ConfigureAwait(false);
        return Array.Find(untried, group => _ready.GetValueOrDefault(group.Group) != group.Replica)?.Group;
    }

    private async Task TryAsync(GroupStatus status, CancellationToken limit)
    {
        var read = host.ReplicaOf(
            status.Group)?.ReadAsync(new GroupAccess.Barrier(), ReadConsistency.Linearizable, limit)
            .AsTask() ?? Task.CompletedTask;
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (read.IsCompletedSuccessfully)
        {
            _ready[status.Group] = status.Replica;
        }
    }
}
