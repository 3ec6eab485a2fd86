using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;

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

    /// <summary>Answers <see cref="Question.Regions"/>.</summary>
    public static byte[] DescribeRegions(StoreHost host) => StoreQuestions.Encode(
        [.. host.Groups.List().Select(group => RegionNumber.Of(group.Id)).Where(region => region > 0)]);

    /// <summary>Lists the regions on the other stores. After a recovery, the placement group can lack some.</summary>
    public async Task<SortedSet<ulong>> ListOthersAsync(PlacementState state, CancellationToken cancellation)
    {
        ulong[] others = [.. cluster.Members.ToArray().Select(one => one.Store.Value).Except([host.Self.Value])];
        var answers = await host.Questions.AskAsync(others, Question.Regions, [], cancellation).ConfigureAwait(false);
        if (Array.FindAll(others, store => answers.GetValueOrDefault(store) is null) is [_, ..] silent)
        {
            throw new RaftException(
                RaftErrorCode.Unavailable,
                RequestOutcome.NotApplied,
                $"there is no answer from {state.NamesOf(silent)}, which may have the newest data. Start each member "
                + "with this release, or remove it if it is lost");
        }

        var regions = new SortedSet<ulong>();
        foreach (var store in others)
        {
            for (var reader = new ByteReader(answers[store]); reader.HasMore && !reader.IsDamaged;)
            {
                regions.Add(reader.UInt64());
            }
        }

        return regions;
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
