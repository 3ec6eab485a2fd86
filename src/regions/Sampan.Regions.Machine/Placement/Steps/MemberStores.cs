using Sampan.Model;

namespace Sampan.Placement.Steps;

/// <summary>The stores with the members of a region, in the form that reports and goals have.</summary>
internal sealed class MemberStores
{
    private MemberStores(ulong[] voters, ulong[] learners, ulong[] lost) =>
        (Voters, Learners, Lost) = (voters, learners, lost);

    /// <summary>The stores of the voters, by ascending ID. A joint configuration has those of its new half.</summary>
    public ulong[] Voters { get; }

    /// <summary>The stores of the learners, by ascending ID.</summary>
    public ulong[] Learners { get; }

    /// <summary>
    /// The stores that lost their data since they got the member. They are in no other list, because these members do
    /// not have the log. The store can get a new member in place of the lost one.
    /// </summary>
    public ulong[] Lost { get; }

    /// <summary>Lists the members of a configuration. The state knows the present incarnation of each store.</summary>
    public static MemberStores Of(Configuration configuration, PlacementState state)
    {
        var (voters, learners, lost) = (new List<ulong>(), new List<ulong>(), new List<ulong>());
        foreach (var member in configuration.Members)
        {
            var store = member.Store.Value;
            if (member.Incarnation.IsBound && state.Stores.TryGetValue(store, out var known)
                && !string.Equals(known.Report.Incarnation, member.Incarnation.ToString(), StringComparison.Ordinal))
            {
                lost.Add(store);
            }
            else if (configuration.IsIncomingVoter(member.Replica))
            {
                voters.Add(store);
            }
            else if (configuration.IsLearner(member.Replica) || configuration.LearnersNext.Contains(member.Replica))
            {
                learners.Add(store);
            }
        }

        return new MemberStores([.. voters.Order()], [.. learners.Order()], [.. lost.Order()]);
    }

    /// <summary>Lists the stores that have a member, but no voter.</summary>
    internal static ulong[] FindLearners(Configuration group)
    {
        var members = group.Members.ToArray();
        var stores = members.ToLookup(member => group.IsVoter(member.Replica), member => member.Store.Value);
        return [.. stores[false].Except(stores[true])];
    }
}
