namespace Sampan.Server.Health;

/// <summary>The state of a group, from the reports of all its replicas. All numbers are IDs of members.</summary>
internal sealed class GroupHealth
{
    /// <summary>What the group should be.</summary>
    public required GroupPlan Plan { get; init; }

    /// <summary>The voters.</summary>
    public required ulong[] Voters { get; init; }

    /// <summary>During a change of members, the former voters, which need a majority too.</summary>
    public required ulong[] OutgoingVoters { get; init; }

    /// <summary>The members that run a replica.</summary>
    public required ulong[] Running { get; init; }

    /// <summary>The members that have applied everything that was committed when the survey began.</summary>
    public required ulong[] UpToDate { get; init; }

    /// <summary>Whether the group has a leader, and commits the entries that wait.</summary>
    public required bool Commits { get; init; }

    /// <summary>The voters that run, but lack entries.</summary>
    public IEnumerable<ulong> Behind => Voters.Intersect(Running).Except(UpToDate);

    /// <summary>Whether a member has a vote.</summary>
    public bool HasVoter(ulong member) => Voters.Contains(member) || OutgoingVoters.Contains(member);

    /// <summary>Whether these members alone can commit.</summary>
    public bool IsMajority(IReadOnlyCollection<ulong> members) => 2 * Voters.Count(members.Contains) > Voters.Length
        && (OutgoingVoters.Length == 0 || 2 * OutgoingVoters.Count(members.Contains) > OutgoingVoters.Length);

    /// <summary>Names the first of these groups, and counts the others.</summary>
    public static string NamesOf(IReadOnlyCollection<GroupHealth> groups)
    {
        const int NamesMax = 5;
        return string.Join(", ", groups.Take(NamesMax).Select(group => group.Plan.Name))
            + (groups.Count > NamesMax ? $" and {groups.Count - NamesMax} more" : string.Empty);
    }
}
