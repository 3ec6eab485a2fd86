using Sampan.Model;

namespace Sampan.Storage.Recovery;

/// <summary>
/// How one group continues after a recovery. Each survivor computes it from the same descriptions, so all get the same
/// result. docs/internals/engine.md has the rules as a table.
/// </summary>
/// <param name="Source">The replica whose log continues.</param>
/// <param name="Followers">The other replicas that stay. All remaining ones are deleted.</param>
/// <param name="All">The replicas of all survivors.</param>
internal sealed record Succession(
    SurvivingReplica Source, IReadOnlyList<SurvivingReplica> Followers, IReadOnlyList<SurvivingReplica> All)
{
    /// <summary>The highest term of any survivor.</summary>
    public ulong Term => All.Max(one => one.Term);

    /// <summary>Whether a replica that is not usable has a newer log than the source.</summary>
    public bool OmitsNewest => All.Any(one => IsNewer(one, Source));

    /// <summary>Decides for the replicas of one group. Returns null if none is usable.</summary>
    public static Succession? Decide(IEnumerable<SurvivingReplica> replicas)
    {
        var all = replicas.OrderByDescending(one => one.IsUsable).ThenByDescending(one => one.Position)
            .ThenByDescending(one => one.Members.IsVoter(one.Self.Replica)).ThenBy(one => one.Self.Store).ToArray();
        if (all is not [{ IsUsable: true } source, .. var others])
        {
            return null;
        }

        var followers = new List<SurvivingReplica>();
        foreach (var other in others.Where(one => CanFollow(one, source)))
        {
            // Until they have heard of the source, the followers must not be able to elect one of themselves.
            if (!Array.Exists(all, one => AreMajority([.. followers, other], one.Members)))
            {
                followers.Add(other);
            }
        }

        return new Succession(source, followers, all);
    }

    /// <summary>Whether the replica on a store stays.</summary>
    public bool Keeps(StoreId store) => Source.Self.Store == store || Followers.Any(one => one.Self.Store == store);

    /// <summary>Returns the configuration that the source commits.</summary>
    public Configuration ConfigurationOf(ulong generation)
    {
        SurvivingReplica[] kept = [Source, .. Followers];
        return new Configuration(
            kept.Where(one => one.IsUsable).Select(one => one.Self.Replica),
            [],
            kept.Where(one => !one.IsUsable).Select(one => one.Self.Replica),
            [],
            autoLeave: false,
            kept.Select(MemberOf),
            generation)
        {
            // A store whose replica is deleted can join again only with a higher ID.
            HighestReplica = All.SelectMany(one => (ReplicaId[])[one.Members.HighestReplica, one.Self.Replica]).Max(),
        };
    }

    // Only the source can win the first election, and a member with priority 0 campaigns only as a last resort.
    private Member MemberOf(SurvivingReplica replica)
    {
        var listed = Source.Members.Members.ToArray().Single(one => one.Replica == replica.Self.Replica);
        return listed with
        {
            Incarnation = replica.Self.Incarnation,
            Priority = replica == Source ? Math.Max(listed.Priority, Member.DefaultPriority) : listed.Priority,
        };
    }

    private static bool IsNewer(SurvivingReplica one, SurvivingReplica other) =>
        one.Position.CompareTo(other.Position) > 0;

    // An empty replica can be that of a founder which has lost its disk.
    private static bool CanFollow(SurvivingReplica replica, SurvivingReplica source)
    {
        if (replica.Last.Index == 0 || IsNewer(replica, source)
            || !source.Members.TryGetMember(replica.Self.Replica, out var listed))
        {
            return false;
        }

        var isSameDisk = !listed.Incarnation.IsBound || listed.Incarnation == replica.Self.Incarnation;
        return listed.Store == replica.Self.Store && isSameDisk;
    }

    private static bool AreMajority(SurvivingReplica[] replicas, Configuration members) =>
        2 * replicas.Count(one => members.IsIncomingVoter(one.Self.Replica)) > members.Voters.Length;
}
