namespace Sampan.Model;

/// <summary>The lists of a decoded configuration, before they are checked.</summary>
internal sealed class ConfigurationParts
{
    /// <summary>The voters of the new half.</summary>
    public required ReplicaId[] Voters { get; init; }

    /// <summary>The voters of the old half.</summary>
    public required ReplicaId[] Outgoing { get; init; }

    /// <summary>The learners.</summary>
    public required ReplicaId[] Learners { get; init; }

    /// <summary>The outgoing voters that become learners.</summary>
    public required ReplicaId[] LearnersNext { get; init; }

    /// <summary>The descriptions of all members.</summary>
    public required Member[] Members { get; init; }

    /// <summary>
    /// Whether the lists satisfy the invariants of <see cref="Configuration"/>. All lists are sorted, so one pass over
    /// the members finds every ID in them.
    /// </summary>
    public bool IsSound(bool autoLeave)
    {
        if (!Ascending(Voters) || !Ascending(Outgoing) || !Ascending(Learners) || !Ascending(LearnersNext)
            || (Outgoing.Length == 0 && (autoLeave || LearnersNext.Length > 0)))
        {
            return false;
        }

        var (voter, leaver, learner, next) = (0, 0, 0, 0);
        var last = ReplicaId.None;
        foreach (var member in Members)
        {
            var replica = member.Replica;
            var votes = IsNext(Voters, ref voter, replica);
            var leaves = IsNext(Outgoing, ref leaver, replica);
            var learns = IsNext(Learners, ref learner, replica);
            var willLearn = IsNext(LearnersNext, ref next, replica);
            var isInOnePart = learns ? !votes && !leaves : votes || leaves;
            if (replica.CompareTo(last) <= 0 || !isInOnePart || (willLearn && (votes || !leaves)))
            {
                return false;
            }

            last = replica;
        }

        // An ID that was not found has no description.
        return voter == Voters.Length && leaver == Outgoing.Length && learner == Learners.Length
            && next == LearnersNext.Length;
    }

    private static bool IsNext(ReplicaId[] sorted, ref int position, ReplicaId replica)
    {
        if (position == sorted.Length || sorted[position] != replica)
        {
            return false;
        }

        position++;
        return true;
    }

    private static bool Ascending(ReplicaId[] replicas)
    {
        for (var i = 1; i < replicas.Length; i++)
        {
            if (replicas[i - 1].CompareTo(replicas[i]) >= 0)
            {
                return false;
            }
        }

        return true;
    }
}
