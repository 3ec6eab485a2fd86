using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;

namespace Sampan.Server.Health;

/// <summary>
/// Asks all members for their reports. One survey runs at a time, and all callers that wait share the next one, so many
/// probes cost no more than one. Any thread.
/// </summary>
#pragma warning disable CA1001 // A semaphore without a wait handle needs no disposal.
internal sealed class ClusterSurvey(StoreHost host, Func<PlacementState> getPlacement)
#pragma warning restore CA1001
{
    // The pauses between the rounds double. Together they last about an election timeout.
    private const int RoundsMax = 5, FirstPauseDivisor = 8;

    // Guards the latest survey, and is held while one runs.
    private readonly SemaphoreSlim _running = new(1);
    private (ClusterHealth Health, long BegunAt)? _latest;

    /// <summary>How long it waits for a member; null for the usual time of questions.</summary>
    public TimeSpan? AnswerLimit { get; init; }

    /// <summary>The members of the cluster, as this member knows them.</summary>
    public Member[] Members => host.StatusOf(EtcdGroup.Id)?.Configuration.Members.ToArray() ?? [];

    /// <summary>Returns the result of a survey that began after this call.</summary>
    public async Task<ClusterHealth> ReadAsync(CancellationToken cancellation)
    {
        var calledAt = host.Time.GetTimestamp();
        await _running.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            if (_latest is not { } latest || latest.BegunAt <= calledAt)
            {
                var begunAt = host.Time.GetTimestamp();
                latest = (await RunAsync(cancellation).ConfigureAwait(false), begunAt);
                _latest = latest;
            }

            return latest.Health;
        }
        finally
        {
            _running.Release();
        }
    }

    private async Task<ClusterHealth> RunAsync(CancellationToken cancellation)
    {
        var members = Array.ConvertAll(Members, member => member.Store.Value);
        var first = await AskAsync(members.Union([host.Self.Value]), cancellation).ConfigureAwait(false);
        var health = new ClusterHealth(first, first, getPlacement()) { Members = members };
        var firstPause = host.Disk.Interval / FirstPauseDivisor;
        for (var round = 1; round < RoundsMax && health.IsUnsettled; round++)
        {
            var pause = Backoff.Delay(firstPause, TimeSpan.MaxValue, attempt: round - 1);
            await Task.Delay(pause, host.Time, cancellation).ConfigureAwait(false);
            var last = await AskAsync(health.Reports.Keys, cancellation).ConfigureAwait(false);
            health = new ClusterHealth(first, last, getPlacement()) { Members = members };
        }

        return health;
    }

    private async Task<Dictionary<ulong, MemberReport>> AskAsync(
        IEnumerable<ulong> members, CancellationToken cancellation)
    {
        var asking = AnswerLimit is { } limit
            ? host.Questions.AskAsync(members, Question.Report, [], limit, cancellation)
            : host.Questions.AskAsync(members, Question.Report, [], cancellation);
        var answers = await asking.ConfigureAwait(false);
        var reports = new Dictionary<ulong, MemberReport>();
        foreach (var (member, answer) in answers)
        {
            if (MemberReport.Decode(answer) is { } report)
            {
                reports[member] = report;
            }
        }

        return reports;
    }
}
