using Sampan.Base;
using Sampan.Composition;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Model;
using Sampan.Regions.Health;

namespace Sampan.Server.Health;

/// <summary>
/// Refuses the removal of a running member that a group still needs. A stopped member can always be removed, because
/// that takes no vote from any group, and because the rescue of regions begins with it. Any thread.
/// </summary>
/// <remarks>
/// Two removals through different members cannot overlook each other:
/// 1. A removal announces itself to a majority of the members.
/// 2. Then it reads the reports of a majority, which contain the announcements. Announced members count as stopped.
/// 3. Two majorities share a member, so the removal that completes step 1 last sees the other one.
/// 4. Only a refused removal cancels its announcement. The others expire long after their requests.
/// </remarks>
internal sealed class RemovalGuard(StoreHost host, ClusterSurvey survey, Func<ulong, string> nameOf)
{
    // In intervals of half an election timeout. The wait ends before etcdctl's default time limit of 5 s.
    private const int WaitIntervals = 5, AnnouncementIntervals = 120;

    // Guards the announcements, by the random ID of their removal.
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, (ulong Member, long Timestamp)> _announced = [];

    /// <summary>Returns the members whose removal is announced.</summary>
    public ulong[] GetLeaving()
    {
        lock (_gate)
        {
            foreach (var (removal, (_, timestamp)) in _announced)
            {
                if (host.Time.GetElapsedTime(timestamp) > AnnouncementIntervals * host.Disk.Interval)
                {
                    _announced.Remove(removal);
                }
            }

            return [.. _announced.Values.Select(one => one.Member).Where(member => member != 0).Distinct()];
        }
    }

    /// <summary>Answers <see cref="Question.Removal"/>. The member 0 cancels an announcement.</summary>
    public byte[] Answer(ByteReader question)
    {
        var (removal, member) = (question.UInt64(), question.UInt64());
        lock (_gate)
        {
            // A cancellation can overtake its announcement.
            if (member == 0 || !_announced.ContainsKey(removal))
            {
                _announced[removal] = (member, host.Time.GetTimestamp());
            }
        }

        return [];
    }

    /// <summary>Runs a removal, or throws a <see cref="GrpcException"/> that names the groups.</summary>
    public async Task RunAsync(ulong member, Func<Task> remove, CancellationToken cancellation)
    {
        if (!host.CanReach(new StoreId(member)))
        {
            await remove().ConfigureAwait(false);
            return;
        }

        var (removal, isAllowed) = (host.NextRandom(), false);
        try
        {
            var informed = await AnnounceAsync(removal, member, cancellation).ConfigureAwait(false);
            var health = await WaitAsync(found => FindRefusal(found, informed, member) is null, cancellation)
                .ConfigureAwait(false);
            if (FindRefusal(health, informed, member) is { } refusal)
            {
                throw new GrpcException(GrpcStatusCode.Unavailable, $"etcdserver: unhealthy cluster: {refusal}");
            }

            isAllowed = true;
            await remove().ConfigureAwait(false);

            // The caller may stop the member at once, but a group that shrinks needs it until it has left.
            if (health.Groups.Count > 1 && health.FindStopObstacles(member).Length > 0)
            {
                await WaitAsync(found => found.FindStopObstacles(member) is [], cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            if (!isAllowed)
            {
                await AnnounceAsync(removal, member: 0, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private string? FindRefusal(ClusterHealth health, ulong[] informed, ulong member)
    {
        if (!health.HasMajority || 2 * health.Voters.Count(informed.Contains) <= health.Voters.Length)
        {
            return "too few members have answered. See `sampan status`.";
        }

        var name = nameOf(member);
        return health.FindRemovalObstacles(member) is [_, ..] groups
            ? $"without {name}, these groups have no majority of up-to-date voters: {GroupHealth.NamesOf(groups)}. Run "
                + $"`sampan member safe-to-stop {name} --wait`, or `sampan member drain {name}`."
            : null;
    }

    private async Task<ulong[]> AnnounceAsync(ulong removal, ulong member, CancellationToken cancellation)
    {
        var body = StoreQuestions.Encode(removal, member);
        var members = survey.Members.Select(one => one.Store.Value);
        var answers = await host.Questions.AskAsync(members, Question.Removal, body, cancellation)
            .ConfigureAwait(false);
        return [.. answers.Keys];
    }

    // A new region has one voter for a moment, and a new member is promoted soon after its start.
    private async Task<ClusterHealth> WaitAsync(Func<ClusterHealth, bool> isDone, CancellationToken cancellation)
    {
        for (var begun = host.Time.GetTimestamp(); ;)
        {
            var health = await survey.ReadAsync(cancellation).ConfigureAwait(false);
            if (isDone(health) || host.Time.GetElapsedTime(begun) >= WaitIntervals * host.Disk.Interval)
            {
                return health;
            }

            await Task.Delay(host.Disk.Interval / 4, host.Time, cancellation).ConfigureAwait(false);
        }
    }
}
