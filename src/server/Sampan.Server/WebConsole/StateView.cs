using System.Text.Json.Nodes;
using Sampan.Etcd.Machine;
using Sampan.Operations.Views;
using Sampan.Placement;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.WebConsole;

/// <summary>
/// States the condition of the cluster, its problems, its members and its figures, with the rules of
/// <c>sampan status</c>. It needs no user, so it has only what <c>/problems</c> and <c>/metrics</c> reveal.
/// </summary>
internal sealed class StateView(MemberCore member, EtcdPart etcd, ClusterReading reading)
{
    private readonly ulong _leader = FindLeader(member, reading);

    /// <summary>Returns the state.</summary>
    public JsonObject Describe(HiddenNames? hidden)
    {
        var problems = FindProblems().ConvertAll(problem => hidden?.Of(problem) ?? problem);
        var group = member.Host.StatusOf(EtcdGroup.Id);
        return new()
        {
            ["level"] = LevelOf(reading.Condition),
            ["headline"] = DescribeCondition(problems),
            ["detail"] = DescribeDetail(),
            ["readFailure"] = reading.Confirmed is null ? ConsoleService.Unavailable : null,
            ["problems"] = ViewFields.ListOf(problems.Select(Describe)),
            ["hasRegions"] = member.Host.StatusOf(RegionNumber.Placement) is not null,
            ["version"] = ProductVersion.Text,
            ["members"] = ViewFields.ListOf(
                reading.Health.Members.OrderBy(member.Text.NameOf, StringComparer.Ordinal).Select(DescribeMember)),
            ["figures"] = DescribeFigures(),
            ["group"] = reading.Confirmed is not { } status || group is null ? null : new JsonObject
            {
                ["term"] = $"{group.Term}",
                ["commitIndex"] = $"{group.CommitIndex}",
                ["revision"] = $"{status.Header.Revision}",
                ["sizeBytes"] = status.DbSize,
                ["quotaBytes"] = member.Services.QuotaBytes < 1L << 60 ? member.Services.QuotaBytes : null,
                ["leases"] = etcd.Observers.Leases.Counts.Current,
            },
        };
    }

    // Returns 0 if none is known. Without a confirmed read, the leader that a member remembers can have been replaced.
    private static ulong FindLeader(MemberCore member, ClusterReading reading) =>
        reading.Confirmed is not null && member.Host.StatusOf(EtcdGroup.Id) is { } group
        && group.Configuration.TryGetMember(group.Leader, out var leader) && reading.Answers(leader.Store.Value)
            ? leader.Store.Value
            : 0;

    private static string LevelOf(ClusterCondition condition) => condition switch
    {
        ClusterCondition.Working => "good",
        ClusterCondition.Unknown or ClusterCondition.WritesLimited => "warn",
        _ => "bad",
    };

    private static JsonObject Describe(Problem problem) => new()
    {
        ["level"] = problem.Severity switch { Severity.Critical => "bad", Severity.Warning => "warn", _ => "plain" },
        ["text"] = problem.Text,
        ["advice"] = problem.Advice,
    };

    private static JsonArray ListOf(IEnumerable<double> values) =>
        ViewFields.ListOf(values.Select(value => (JsonNode?)Math.Round(value, digits: 2)));

    // A silent member is listed at once. Other problems that can pass are listed when `sampan status` lists them.
    private List<Problem> FindProblems()
    {
        var lasting = member.Cluster.Problems.Current.Select(problem => (problem.Code, problem.Subject)).ToHashSet();
        var found = new ClusterProblems(reading.Health, member.Text.NameOf) { Self = member.Host.Self.Value }
            .Find(member.Cluster.Survey.Members, store => member.Host.Transport?.IsConnected(store) == true)
            .Where(one => !one.MayPass || one.Code is "member_down" || lasting.Contains((one.Code, one.Subject)))
            .OrderByDescending(problem => problem.Severity).DistinctBy(problem => (problem.Code, problem.Subject))
            .ToList();

        // The headline says whether there is a majority.
        return found.FindAll(problem => !problem.FollowsFrom(found) && problem.Code is not "no_majority");
    }

    private string DescribeCondition(List<Problem> problems) => reading.Condition switch
    {
        ClusterCondition.NoMajority =>
            $"The cluster is unavailable: {member.Options.Name} reaches no majority, so reads and writes fail.",
        ClusterCondition.NoLeader => "The cluster is unavailable: no leader confirms reads.",
        ClusterCondition.Unknown => "The state of the cluster is unknown: most members do not report in time.",
        ClusterCondition.WritesFail => $"Writes fail: {PartsWith("refused")}.",
        ClusterCondition.WritesLimited => $"Writes can be refused: {PartsWith("limited")}.",
        _ when problems.Exists(problem => problem.Severity > Severity.Note) => "The cluster accepts reads and writes.",
        _ when reading.Health.Members.Count == 1 => "The only member works.",
        _ => $"All {reading.Health.Members.Count} members work.",
    };

    private string DescribeDetail()
    {
        var voters = reading.Health.Voters.Length;
        return reading.Condition switch
        {
            ClusterCondition.NoMajority => $"It needs {(voters / 2) + 1} of {voters} members. Start the other members, "
                + "or repair the network. If most members are lost for good, see `sampan recover`.",
            ClusterCondition.NoLeader =>
                "An election usually takes a second or two. If this stays, read the logs of the members.",
            ClusterCondition.Working => reading.Margins.Select(margin => margin.Survives).DefaultIfEmpty().Min() switch
            {
                0 => "One more failure can stop writes.",
                1 => "All parts survive 1 more failure.",
                var count => $"All parts survive {count} more failures.",
            },
            _ => string.Empty,
        };
    }

    private string PartsWith(string writes) => string.Join(", ", reading.Margins
        .Where(margin => string.Equals(margin.Writes, writes, StringComparison.Ordinal)).Select(margin => margin.Part));

    private JsonObject DescribeMember(ulong id)
    {
        var figures = reading.Figures.Newest.GetValueOrDefault(id);
        var syncs = reading.Figures.OfLastMinute().Where(one => one.Member == id)
            .Select(one => (one.Before.Syncs, one.Now.Syncs));
        return new()
        {
            ["id"] = $"{id:x}",
            ["name"] = member.Text.NameOf(id),
            ["urls"] = ViewFields.ListOf(reading.Records.Where(one => one.ID == id).SelectMany(one => one.ClientURLs)),
            ["isSelf"] = id == member.Host.Self.Value,
            ["role"] = RoleOf(id),
            ["isUpToDate"] = _leader != 0 && reading.Answers(id) && reading.Health.Groups is [var ofKeys, ..]
                ? ofKeys.UpToDate.Contains(id)
                : null,
            ["version"] = reading.Health.Reports.GetValueOrDefault(id)?.Version,
            ["syncSeconds"] = MemberFigures.FindSlowest(syncs),
            ["memoryBytes"] = figures?.MemoryBytes,
            ["uptimeSeconds"] = figures?.UptimeSeconds,
        };
    }

    private string RoleOf(ulong id)
    {
        if (!reading.Answers(id))
        {
            return "no answer";
        }

        if (!reading.Health.Voters.Contains(id))
        {
            return "learner";
        }

        if (_leader == 0)
        {
            return "no leader";
        }

        return id == _leader ? "leader" : "follower";
    }

    private JsonObject DescribeFigures()
    {
        var history = reading.Figures;
        var minute = history.OfLastMinute().ToList();
        return new()
        {
            // Each member counts its own requests, and the partitions that it leads.
            ["isPartial"] = history.Newest.Count < reading.Health.Members.Count
                || reading.Condition is not (ClusterCondition.Working or ClusterCondition.WritesLimited),
            ["writes"] = ListOf(history.RatesOf(one => one.Writes)),
            ["reads"] = ListOf(history.RatesOf(one => one.Reads)),
            ["messages"] = ListOf(history.LevelsOf(one => one.Messages)),
            ["lag"] = ListOf(history.LevelsOf(one => one.Lag)),
            ["watchers"] = history.Newest.Values.Sum(one => one.Watchers),
            ["failures"] = minute.Sum(one => one.Now.Failures - one.Before.Failures),
            ["answerSeconds"] = MemberFigures.FindSlowest(minute.Select(one => (one.Before.Answers, one.Now.Answers))),
        };
    }
}
