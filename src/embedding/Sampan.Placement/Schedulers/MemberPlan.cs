using System.Globalization;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>Finds the members that a region shall have: those it has, with as few changes as its rule needs.</summary>
internal sealed class MemberPlan
{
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

    /// <summary>Returns the goal and its reason; null if nothing has to change, or nothing can.</summary>
    public (Goal Goal, string Reason)? Find()
    {
        // An empty region only leaves stores that end. It gets other members with its next keys.
        ReplaceLost(_voters, isVoter: true);
        ReplaceLost(_learners, isVoter: false);
        if (_region.Keys is { } keys)
        {
            Fill(_voters, _rule.Voters, isVoter: true);
            Fill(_learners, _rule.Learners, isVoter: false);
            if (_overview.Rules.FindBoundary(keys) is null)
            {
                // Otherwise the split comes first, because the other keys may need these members.
                Shrink(_voters, _rule.Voters);
                Shrink(_learners, _rule.Learners);
            }

            SpreadOverZones();
            AddLeaderZone();
        }

        return _reason is null ? null : (Goal.OfMembers(_voters, _learners), _reason);
    }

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
            : store.Silence >= overview.Options.ReplaceAfter && overview.MayReplaceSilent
                ? string.Create(
                    CultureInfo.InvariantCulture, $"{name} has been silent for {(long)store.Silence.TotalMinutes} min")
            : !(isVoter ? rule.AllowsVoterIn(zone) : rule.AllowsLearnerIn(zone))
                ? $"{name} is in the zone {(zone.Length > 0 ? zone : "without a name")}, which the rule does not allow"
            : null;
    }

    private void ReplaceLost(List<ulong> members, bool isVoter)
    {
        for (var i = 0; i < members.Count; i++)
        {
            if (FindProblem(_overview, _rule, members[i], isVoter) is { } problem
                && FindStore(isVoter, leaving: members[i]) is { } next)
            {
                Take(next, problem);
                members[i] = next;
            }
        }
    }

    private void Fill(List<ulong> members, int wanted, bool isVoter)
    {
        while (members.Count < wanted && FindStore(isVoter, leaving: 0) is { } next)
        {
            Take(next, $"it has {Count(members.Count, isVoter)}, and its rule wants {wanted}");
            members.Add(next);
        }
    }

    private void Shrink(List<ulong> members, int wanted)
    {
        var count = members.Count;
        while (members.Count > wanted)
        {
            var isVoter = members == _voters;
            var last = members
                .OrderByDescending(member => FindProblem(_overview, _rule, member, isVoter) is not null)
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
        if (_voters.Exists(voter => _rule.AllowsLeaderIn(_overview.ZoneOf(voter))))
        {
            return;
        }

        var leaving = _voters.Where(MayMove)
            .OrderByDescending(voter => _overview.CountInZone(voter, _voters))
            .FirstOrDefault(_region.Leader);
        if (FindStore(isVoter: true, leaving, mayLead: true) is { } next)
        {
            Take(next, $"its leader shall be in the zone {_rule.LeaderZone}");
            _voters[_voters.IndexOf(leaving)] = next;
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
        return _overview.Stores
            .Where(store => !_voters.Contains(store.Id) && (isVoter || !_learners.Contains(store.Id)))
            .Where(store => FindProblem(_overview, _rule, store.Id, isVoter) is null)
            .Where(store => !mayLead || _rule.AllowsLeaderIn(store.Store.Report.Zone))
            .Where(store => _overview.CanTake(store, _region) || _learners.Contains(store.Id))
            .OrderBy(store => _overview.CountInZone(store.Id, others))
            .ThenBy(store => _learners.Contains(store.Id))
            .ThenBy(store => store.Fill)
            .ThenBy(store => store.Id)
            .Select(store => (ulong?)store.Id)
            .FirstOrDefault();
    }

    private static string Count(int count, bool isVoter) =>
        $"{count} {(isVoter ? "voter" : "learner")}{(count == 1 ? string.Empty : "s")}";
}
