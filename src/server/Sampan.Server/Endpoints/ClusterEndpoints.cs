using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Sampan.Regions;
using Sampan.Regions.Health;
using Sampan.Server.Alarms;
using Sampan.Server.Health;
using Sampan.Server.Stores;

namespace Sampan.Server.Endpoints;

/// <summary>The answers of the HTTP endpoints that concern all groups of the cluster. Any thread.</summary>
internal sealed class ClusterEndpoints(ClusterWatch cluster, RegionStore regions, ulong self)
{
    private volatile bool _hasCaughtUp;

    /// <summary>A random number that tells this process from a copy of its member.</summary>
    public ulong Process { get; init; }

    /// <summary>Whether the member has the setting <c>alarm-file</c>.</summary>
    public bool HasAlarmFile { get; init; }

    /// <summary>Returns the margins of the parts and the list of problems as JSON.</summary>
    public async Task<string> ReadProblemsAsync(HiddenNames? hidden, CancellationToken cancellation)
    {
        var health = await cluster.Survey.ReadAsync(cancellation).ConfigureAwait(false);
        var parts = PartMargin.Of(health).Select(margin => new JsonObject
        {
            ["part"] = margin.Part,
            ["writes"] = margin.Writes,
            ["survives"] = margin.Survives,
        });
        var problems = cluster.UpdateProblems(health);
        var items = problems.Select(problem => hidden?.Of(problem) ?? problem).Select(problem => new JsonObject
        {
            ["code"] = problem.Code,
            ["severity"] = problem.SeverityName,
            ["subject"] = problem.Subject,
            ["since"] = $"{problem.Since.UtcDateTime:s}Z",
            ["text"] = problem.Text,
            ["advice"] = problem.Advice,
            ["alarm"] = ProblemAlarms.NameOf(problem),
            ["consequence"] = problem.FollowsFrom(problems),
        });
        return new JsonObject
        {
            ["problems"] = new JsonArray([.. items]),
            ["parts"] = new JsonArray([.. parts]),
            ["process"] = $"{Process:x}",
            ["hasAlarmFile"] = HasAlarmFile,
        }.ToJsonString();
    }

    /// <summary>Answers whether the member with this name or ID may stop; this member if there is no name.</summary>
    /// <param name="given">The name or ID.</param>
    /// <param name="excluded">The codes of problems with files that the member's next start does not use.</param>
    /// <param name="cancellation">Ends the check.</param>
    public async Task<(int Status, string Text)> CheckStopAsync(
        string? given, IEnumerable<string?> excluded, CancellationToken cancellation)
    {
        var health = await cluster.Survey.ReadAsync(cancellation).ConfigureAwait(false);
        if (!health.HasMajority)
        {
            return (StatusCodes.Status503ServiceUnavailable, "No member is safe to stop: no majority answers.");
        }

        var member = given is null ? self : health.Members.FirstOrDefault(
            id => given.Equals(cluster.NameOf(id), StringComparison.Ordinal)
                || given.Equals($"{id:x}", StringComparison.OrdinalIgnoreCase));
        if (member == 0)
        {
            return (
                StatusCodes.Status400BadRequest,
                $"member is '{PlainText.Name(given)}'; it must be the name or the ID of one member: "
                + $"{string.Join(", ", health.Members.Select(cluster.NameOf))}.");
        }

        var (name, groups) = (cluster.NameOf(member), health.FindStopObstacles(member));
        if (health.Reports.GetValueOrDefault(member)?.Problems
            .ExceptBy(excluded, one => one.Code, StringComparer.Ordinal)
            .FirstOrDefault(one => one.Code is CertificateWarnings.Unusable or AlarmFile.Unusable) is { } files)
        {
            return (StatusCodes.Status503ServiceUnavailable, $"{name} is not safe to stop. {files.Text}");
        }

        return groups.Length == 0
            ? (StatusCodes.Status200OK, $"{name} is safe to stop.")
            : (StatusCodes.Status503ServiceUnavailable,
                $"{name} is not safe to stop. Without it, these groups have no majority of up-to-date voters: "
                + $"{GroupHealth.NamesOf(groups)}.{DescribeWork(health, groups)}");
    }

    /// <summary>
    /// Returns what this member still has to receive, or an empty string. After its first success, the check always
    /// passes: later copies must not take a working member out of its load balancer.
    /// </summary>
    public async Task<string> CheckCaughtUpAsync(CancellationToken cancellation)
    {
        if (_hasCaughtUp)
        {
            return string.Empty;
        }

        var health = await cluster.Survey.ReadAsync(cancellation).ConfigureAwait(false);
        if (!health.HasMajority || !health.Groups[0].Commits || !health.Voters.Contains(self))
        {
            return "this member does not vote in a working cluster yet";
        }

        if (health.FindUnfinished(self) is [_, ..] groups)
        {
            return $"this member still receives {GroupHealth.NamesOf(groups)}";
        }

        _hasCaughtUp = true;
        return string.Empty;
    }

    /// <summary>Returns what this learner lacks of the writes before this call, or an empty string.</summary>
    public async Task<string> CheckLearnerAsync(CancellationToken cancellation)
    {
        var health = await cluster.Survey.ReadAsync(cancellation).ConfigureAwait(false);
        return !health.HasMajority || !health.Learners.Contains(self) ? "this member is no learner of a working cluster"
            : health.FindMissingOn(self) is [_, ..] groups ? $"it lacks writes of {GroupHealth.NamesOf(groups)}"
            : regions.Points is { } points && await points.TryCatchUpAsync(cancellation).ConfigureAwait(false)
                ? string.Empty
                : "its recovery point lacks recent writes of keys";
    }

    private string DescribeWork(ClusterHealth health, GroupHealth[] groups)
    {
        var silent = string.Join(", ", health.Members.Except(health.Reports.Keys).Select(cluster.NameOf));
        var bytes = groups.Where(group => health.LacksCopies(group) || group.Behind.Any()).Sum(one => one.Plan.Bytes);
        return (silent.Length > 0 ? $" No answer from {silent}." : string.Empty)
            + (bytes > 0 ? $" Up to {(bytes >> 20) + 1} MiB remain to be copied." : string.Empty);
    }
}
