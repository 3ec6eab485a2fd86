namespace Sampan.Regions.Health;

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

    /// <summary>Compares two rounds of reports.</summary>
    public static GroupHealth Judge(
        GroupPlan plan, (ulong Member, ReplicaReport Report)[] first, (ulong Member, ReplicaReport Report)[] last)
    {
        var (before, newest) = (NewestOf(first), NewestOf(last));
        var voters = newest is { Voters.Length: > 0 } ? newest.Voters : plan.RecordedVoters;
        var goal = (before?.Generation == newest?.Generation ? before : newest)?.CommitIndex;
        var current = Array.FindAll(last, replica => replica.Report.Generation == newest?.Generation);
        var isStuck = before?.IsCommitting == true && newest?.CommitIndex == goal;
        return new GroupHealth
        {
            Plan = plan,
            Voters = voters,
            OutgoingVoters = newest?.OutgoingVoters ?? [],
            Running = [.. current.Select(one => one.Member)],
            UpToDate = [.. current.Where(one => one.Report.AppliedIndex >= goal).Select(one => one.Member)],
            Commits = !isStuck && current.Any(one => one.Report.HasLeader),
        };

        static ReplicaReport? NewestOf((ulong Member, ReplicaReport Report)[] all) => all.Select(one => one.Report)
            .MaxBy(report => (report.Generation, report.CommitIndex, report.IsCommitting, report.Voters.Length));
    }

    /// <summary>Whether the group has no majority of reliable, up-to-date voters without a member.</summary>
    public bool Needs(ulong member, Predicate<ulong> isReliable) =>
        HasVoter(member) && !IsMajority(FindOthers(member, isReliable));

    /// <summary>Returns the reliable, up-to-date members except one.</summary>
    public ulong[] FindOthers(ulong member, Predicate<ulong> isReliable) =>
        Array.FindAll(UpToDate, other => other != member && isReliable(other));

    /// <summary>Whether a member has a vote.</summary>
    public bool HasVoter(ulong member) => Voters.Contains(member) || OutgoingVoters.Contains(member);

    /// <summary>Whether these members alone can commit.</summary>
    public bool IsMajority(IReadOnlyCollection<ulong> members) => 2 * Voters.Count(members.Contains) > Voters.Length
        && (OutgoingVoters.Length == 0 || 2 * OutgoingVoters.Count(members.Contains) > OutgoingVoters.Length);

    /// <summary>Returns how many of these members may fail, whichever they are, while the rest can commit.</summary>
    public int CountSpare(IReadOnlyCollection<ulong> members) => new[] { Voters, OutgoingVoters }
        .Where(voters => voters.Length > 0)
        .Min(voters => Math.Max(0, voters.Count(members.Contains) - ((voters.Length / 2) + 1)));

    /// <summary>Names the first of these groups, and counts the others.</summary>
    public static string NamesOf(IReadOnlyCollection<GroupHealth> groups)
    {
        const int NamesMax = 5;
        return string.Join(", ", groups.Take(NamesMax).Select(group => group.Plan.Name))
            + (groups.Count > NamesMax ? $" and {groups.Count - NamesMax} more" : string.Empty);
    }
}
