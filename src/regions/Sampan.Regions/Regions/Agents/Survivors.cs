using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Regions.Agents;

/// <summary>
/// Finds the replica from which a rescue continues a region, of keys or of the queue. Like <c>sampan recover</c>, it
/// takes the most up-to-date log, and keeps all of it: a replica cannot know which of its last entries were
/// acknowledged (I-92). Each method throws a <see cref="RaftException"/> if a member does not answer.
/// </summary>
internal sealed class Survivors(StoreHost host, IGroupDirectory groups, Configuration cluster)
{
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Returns the store with the most up-to-date replica, and whether the region has lost its majority for good. In
    /// that case, the replica has applied its whole log. Returns null if no member has a replica with a state.
    /// </summary>
    public async Task<(StoreId Store, bool IsLost)?> FindAsync(GroupId region, CancellationToken cancellation)
    {
        var stores = cluster.Members.ToArray().Select(member => member.Store);
        var found = await Task.WhenAll(stores.Select(store => ReadAsync(store, region, cancellation)))
            .ConfigureAwait(false);
        var replicas = found.OfType<Replica>().ToArray();
        var best = replicas.MaxBy(one => one.Last);
        if (best is null)
        {
            return null;
        }

        var isLost = await RegionMajority.IsLostAsync(host, region, best.Members, cluster, cancellation)
            .ConfigureAwait(false);
        while (isLost && await AskAsync(best.Store, Question.WholeLog, region, cancellation).ConfigureAwait(false)
            is [0])
        {
            await Task.Delay(_interval, host.Time, cancellation).ConfigureAwait(false);
        }

        return (best.Store, isLost);
    }

    private async Task<Replica?> ReadAsync(StoreId store, GroupId region, CancellationToken cancellation)
    {
        try
        {
            var (members, _) = await groups.ReadReplicaAsync(store, region, query: default, cancellation)
                .ConfigureAwait(false);
            var last = await AskAsync(store, Question.LastEntry, region, cancellation).ConfigureAwait(false);
            return QueuePlacement.HasState(members) ? new(store, members, Decode(last)) : null;
        }
        catch (RaftException exception) when (exception.Code == RaftErrorCode.UnknownGroup)
        {
            return null;
        }
    }

    private static (ulong Term, ulong Index) Decode(byte[] answer)
    {
        var reader = new ByteReader(answer);
        return (reader.UInt64(), reader.UInt64());
    }

    private async Task<byte[]> AskAsync(
        StoreId store, Question question, GroupId region, CancellationToken cancellation)
    {
        var answers = await host.Questions
            .AskAsync([store.Value], question, StoreQuestions.Encode(region.Value), cancellation).ConfigureAwait(false);
        return answers.GetValueOrDefault(store.Value) ?? throw new RaftException(
            RaftErrorCode.Unavailable, RequestOutcome.NotApplied, $"store {store} cannot continue group {region}");
    }

    private sealed record Replica(StoreId Store, Configuration Members, (ulong Term, ulong Index) Last);
}
