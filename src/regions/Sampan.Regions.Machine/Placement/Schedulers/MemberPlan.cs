using System.Globalization;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>Finds the members that a region shall have: those it has, with as few changes as its rule needs.</summary>
internal sealed class MemberPlan
{
    // An obstacle names the reasons of so many stores.
    private const int RejectionsMax = 3;

    private readonly ClusterOverview _overview;
    private readonly ReportedRegion _region;
    private readonly PlacementRule _rule;
    private readonly List<ulong> _voters;
    private readonly List<ulong> _learners;
    private string? _reason;

    /// <summary>Begins with the present members.</summary>
    public MemberPlan(ClusterOverview overview, ReportedRegion region)
    {
        _overview = overview;
        _region = region;
        _rule = overview.Rules.Find(region);
        _voters = [.. region.Voters];
        _learners = [.. region.Learners];
    }

    /// <summary>
    /// After <see cref="Find"/>: which member the region needs, and why no store fits. Null if it needs none, or only
    /// waits for a store that is getting other regions.
    /// </summary>
    public string? Obstacle { get; private set; }

    /// <summary>Returns the goal and its reason; null if nothing has to change, or nothing can.</summary>
    public (Goal Goal, string Reason)? Find()
    {
        // An empty region only needs to keep its majority. It gets other members with its next keys.
        ReplaceLost(_voters, isVoter: true);
        DropLostLearners();
        ReplaceLost(_learners, isVoter: false);
        Fill(_voters, CountWantedVoters(_rule, _region), isVoter: true);
        if (_region.HasContents)
        {
            var hasOneRule = _region.Keys is not { } keys || _overview.Rules.FindBoundary(keys) is null;
            if (hasOneRule && _overview.FindLearnerWithout(_region, _rule) is { } learner)
            {
                AddCopyOn(learner);
            }

            Fill(_learners, _overview.CountWantedLearners(_rule, _learners), isVoter: false);
            if (hasOneRule)
            {
                // Otherwise the split comes first, because the other keys may need these members.
                Shrink(_voters, _rule.Voters);
                Shrink(_learners, _overview.CountWantedLearners(_rule, _learners));
            }

            SpreadOverZones();
            AddLeaderZone();
        }
        else if (_voters.Exists(voter => _overview.Find(voter) is null))
        {
            // The cluster has shrunk, so no store can replace that voter.
            Shrink(_voters, _rule.Voters);
        }

        return _reason is null ? null : (Goal.OfMembers(_voters, _learners), _reason);
    }

    /// <summary>
    /// The least number of voters of a region. An empty region can have more than its rule wants, from its last keys.
    /// If it loses one of them, it gets an odd number again.
    /// </summary>
    public static int CountWantedVoters(PlacementRule rule, ReportedRegion region) =>
        region.HasContents ? rule.Voters : Math.Max(rule.Voters, region.Voters.Length | 1);

    /// <summary>Why a store cannot keep its member, as a sentence; null if it can.</summary>
    public static string? FindProblem(ClusterOverview overview, PlacementRule rule, ulong id, bool isVoter)
    {
        var name = overview.State.NameOf(id);
        if (overview.Find(id) is not { } store)
        {
            return $"{name} was removed";
        }

        var zone = store.Store.Report.Zone;
        return store.Store.IsDraining ? $"{name} is draining"
            : isVoter && store.Store.IsLearner ? $"{name} is a learner of the cluster"
            : overview.HoldsAll(id, rule) ? null
            : store.Silence >= overview.Options.ReplaceAfter && overview.MayReplaceSilent
                ? string.Create(
                    CultureInfo.InvariantCulture, $"{name} has been silent for {(long)store.Silence.TotalMinutes} min")
            : !(isVoter ? rule.AllowsVoterIn(zone) : rule.AllowsLearnerIn(zone))
                ? $"{name} is in the zone {(zone.Length > 0 ? zone : "without a name")}, which the rule does not allow"
            : null;
    }

    // An empty region does not shrink otherwise, and a learner that no rule wants needs no successor.
    private void DropLostLearners()
    {
        for (var i = _learners.Count - 1; i >= 0 && !_region.HasContents && _learners.Count > _rule.Learners; i--)
        {
            if (FindProblem(_overview, _rule, _learners[i], isVoter: false) is { } problem)
            {
                _learners.RemoveAt(i);
                _reason ??= problem;
            }
        }
    }

    private void AddCopyOn(PlannedLoad learner)
    {
        if (_overview.CanTake(learner, _region))
        {
            Take(learner.Id, $"{learner.Store.Name} is a learner of the cluster");
            _learners.Add(learner.Id);
        }
        else if (!_overview.HasSpaceFor(learner, _region))
        {
            Obstacle ??= $"the learner {learner.Store.Name} has too little free space for its copy";
        }
    }

    private void ReplaceLost(List<ulong> members, bool isVoter)
    {
        for (var i = 0; i < members.Count; i++)
        {
            if (FindProblem(_overview, _rule, members[i], isVoter) is not { } problem)
            {
                continue;
            }

            if (FindStore(isVoter, leaving: members[i]) is { } next)
            {
                Take(next, problem);
                members[i] = next;
            }
            else
            {
                // A text with the minutes of a silence would replace the warning every minute.
                var isSilent = _overview.Find(members[i]) is { } store && _overview.IsSilent(store);
                NoteObstacle(isSilent ? $"{_overview.State.NameOf(members[i])} does not answer" : problem, isVoter);
            }
        }
    }

    private void Fill(List<ulong> members, int wanted, bool isVoter)
    {
        while (members.Count < wanted && FindStore(isVoter, leaving: 0) is { } next)
        {
            Take(next, Reason());
            members.Add(next);
        }

        // The voters of a rule are an upper limit, so a cluster with fewer stores is no mistake.
        var hasAllVoters = isVoter && FindOthers(isVoter).All(store => store.Store.IsLearner);
        if (members.Count < wanted && !hasAllVoters)
        {
            NoteObstacle(Reason(), isVoter);
        }

        string Reason() => $"it has {Count(members.Count, isVoter)}, and "
            + $"{(isVoter && wanted > _rule.Voters ? "needs" : "its rule wants")} {wanted}";
    }

    private void Shrink(List<ulong> members, int wanted)
    {
        var count = members.Count;
        while (members.Count > wanted)
        {
            var isVoter = members == _voters;
            var last = members
                .OrderByDescending(member => FindProblem(_overview, _rule, member, isVoter) is not null)
                .ThenBy(member => _overview.HoldsAll(member, _rule))
                .ThenByDescending(member => _overview.Find(member) is not { } store || _overview.IsSilent(store))
                .ThenBy(member => isVoter && member == _region.Leader)
                .ThenByDescending(member => _overview.CountInZone(member, members))
                .ThenByDescending(member => _overview.Find(member)?.Fill)
                .First();
            members.Remove(last);
            _reason ??= $"it has {Count(count, isVoter)}, and its rule wants {wanted}";
        }
    }

    private void SpreadOverZones()
    {
        foreach (var voter in _voters.Where(MayMove).ToArray())
        {
            if (_overview.CountInZone(voter, _voters) > 0 && FindStore(isVoter: true, leaving: voter) is { } next
                && _overview.CountInZone(next, [.. _voters.Where(other => other != voter)]) == 0)
            {
                Take(next, $"{_overview.State.NameOf(voter)} is in one zone with another voter");
                _voters[_voters.IndexOf(voter)] = next;
            }
        }
    }

    private void AddLeaderZone()
    {
        if (_voters.Exists(voter => _overview.AllowsLeaderOn(_rule, voter)))
        {
            return;
        }

        var leaving = _voters.Where(MayMove)
            .OrderByDescending(voter => _overview.CountInZone(voter, _voters))
            .FirstOrDefault(_region.Leader);
        var reason = _overview.IsQueue && !_voters.Exists(_overview.HasKafkaAddress)
            ? "none of its voters has a listen-kafka-address"
            : $"its leader shall be in the zone {_rule.LeaderZone}";
        if (FindStore(isVoter: true, leaving, mayLead: true) is { } next)
        {
            Take(next, reason);
            _voters[_voters.IndexOf(leaving)] = next;
        }
        else
        {
            NoteObstacle(reason, isVoter: true, mayLead: true);
        }
    }

    // Only a long silence costs a store its replicas, not a short one together with another reason.
    private bool MayMove(ulong voter) =>
        voter != _region.Leader && _overview.Find(voter) is { } store && !_overview.IsSilent(store);

    // A learner that becomes a voter has the log already. It is replaced as a learner afterwards.
    private void Take(ulong store, string reason)
    {
        _learners.Remove(store);
        _reason ??= reason;
    }

    private ulong? FindStore(bool isVoter, ulong leaving, bool mayLead = false)
    {
        var others = _voters.Where(voter => voter != leaving).ToArray();
        return FindOthers(isVoter)
            .Where(store => FindProblem(_overview, _rule, store.Id, isVoter) is null)
            .Where(store => !mayLead || _overview.AllowsLeaderOn(_rule, store.Id))
            .Where(store => _overview.CanTake(store, _region) || _learners.Contains(store.Id)
                || (isVoter && _region.Learners.Contains(store.Id) && _overview.IsAnswering(store)))
            .OrderBy(store => _overview.CountInZone(store.Id, others))
            .ThenBy(store => _learners.Contains(store.Id))
            .ThenBy(store => store.Fill)
            .ThenBy(store => store.Id)
            .Select(store => (ulong?)store.Id)
            .FirstOrDefault();
    }

    private IEnumerable<PlannedLoad> FindOthers(bool isVoter) =>
        _overview.Stores.Where(store => !_voters.Contains(store.Id) && (isVoter || !_learners.Contains(store.Id)))
            .Where(store => isVoter || !store.Store.IsLearner || _rule.AllowsLearnerIn(store.Store.Report.Zone));

    private void NoteObstacle(string need, bool isVoter, bool mayLead = false)
    {
        var rejections = FindOthers(isVoter).Select(store => FindRejection(store, isVoter, mayLead));
        if (Obstacle is null && rejections.All(rejection => rejection is not null))
        {
            var reasons = string.Join("; ", rejections.Take(RejectionsMax).DefaultIfEmpty("all members have a copy"));
            Obstacle = $"{need}, but no member can take a new copy ({reasons})";
        }
    }

    // Returns null if the store fits as soon as it has got other regions.
    private string? FindRejection(PlannedLoad store, bool isVoter, bool mayLead) =>
        _overview.IsSilent(store) ? $"{store.Store.Name} does not answer"
        : FindProblem(_overview, _rule, store.Id, isVoter) is { } problem ? problem
        : mayLead && _overview.IsQueue && !_overview.HasKafkaAddress(store.Id)
            ? $"{store.Store.Name} has no listen-kafka-address"
        : mayLead && !_overview.AllowsLeaderOn(_rule, store.Id) ? $"{store.Store.Name} is in another zone"
        : !_overview.HasSpaceFor(store, _region) ? $"{store.Store.Name} has too little free space"
        : null;

    private static string Count(int count, bool isVoter) =>
        $"{count} {(isVoter ? "voter" : "learner")}{(count == 1 ? string.Empty : "s")}";
}
