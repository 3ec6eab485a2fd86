using System.CommandLine;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli.Regions;

/// <summary>The regions of a member that an administrator removes.</summary>
internal static class MemberRegions
{
    /// <summary>
    /// Moves all regions of a member to others, and returns the exit code when it has none. The member gets no new
    /// ones. Cancellation ends the wait only. The last line advises the command <paramref name="removal"/>.
    /// </summary>
    public static async Task<int> DrainAsync(
        SampanClient client,
        Member member,
        string removal,
        InvocationConfiguration console,
        CancellationToken cancellation)
    {
        var placement = await PlacementAccess.FindAsync(client, cancellation);
        if (placement is not null
            && await MoveAsync(placement, member, _ => true, console.Output, cancellation) is { } obstacle)
        {
            return await Running.FailAsync(console, obstacle);
        }

        await Running.WriteLineAsync(console.Output, $"{member.Name} has no regions. `sampan {removal}` removes it.");
        return 0;
    }

    /// <summary>
    /// Moves the regions of a member to others before its removal. Returns null, or why that is impossible. After a
    /// failure or a cancellation, the member gets regions again.
    /// </summary>
    public static async Task<string?> TryDrainAsync(
        SampanClient client, Member member, TextWriter output, CancellationToken cancellation)
    {
        var placement = await PlacementAccess.OpenAsync(client, cancellation);
        if (!placement.FindRegionsOn(member.ID).Any(MustMove))
        {
            return null;
        }

        var staysDrained = placement.Members.Any(one => one.Report.Store == member.ID && one.IsDraining);
        try
        {
            var obstacle = await MoveAsync(placement, member, MustMove, output, cancellation);
            staysDrained |= obstacle is null;
            return obstacle;
        }
        finally
        {
            if (!staysDrained)
            {
                await placement.ProposeAsync(new DrainStore(member.ID, IsDraining: false), CancellationToken.None);
            }
        }

        // A region that already has a voter on every other voting member shrinks with the cluster.
        bool MustMove(ReportedRegion region)
        {
            var others = placement.Members.Select(one => one.Report.Store).Except([member.ID, .. placement.Learners]);
            var shrinks = region.Voters.Length > 1 && !others.Append(member.ID).Except(region.Voters).Any();
            return !shrinks;
        }
    }

    /// <summary>Lets a member have regions again. Returns the exit code.</summary>
    public static async Task<int> EndDrainingAsync(
        SampanClient client, Member member, InvocationConfiguration console, CancellationToken cancellation)
    {
        var placement = await PlacementAccess.FindAsync(client, cancellation);
        var wasDraining = placement is not null && await placement.ProposeAsync(
            new DrainStore(member.ID, IsDraining: false), cancellation);
        await Running.WriteLineAsync(
            console.Output, $"{member.Name} {(wasDraining ? "gets regions again" : "was not draining")}.");
        return 0;
    }

    /// <summary>
    /// Returns how many regions a member has; 0 if that is unknown, as with servers that have no regions at all.
    /// </summary>
    public static async Task<int> CountAsync(SampanClient client, Member member, CancellationToken cancellation)
    {
        try
        {
            var placement = await PlacementAccess.FindAsync(client, cancellation);
            return placement?.FindRegionsOn(member.ID).Count() ?? 0;
        }
        catch (RaftException)
        {
            return 0;
        }
    }

    /// <summary>Whether the cluster has a placement group. It needs no leader for this.</summary>
    public static async Task<bool> HasPlacementAsync(SampanClient client, CancellationToken cancellation)
    {
        try
        {
            await client.Group(RegionNumber.Placement.Value).ReadStatusAsync(cancellation);
            return true;
        }
        catch (RaftException)
        {
            return false;
        }
    }

    /// <summary>
    /// Waits until the placement group has removed a member too, which follows within a second. Until then, it survives
    /// fewer failures. Returns false if that was not seen in time.
    /// </summary>
    public static async Task<bool> WaitForRemovalAsync(
        SampanClient client, Member member, CancellationToken cancellation)
    {
        var (group, time) = (client.Group(RegionNumber.Placement.Value), new BootTimeProvider());
        try
        {
            for (var begun = time.GetTimestamp(); time.GetElapsedTime(begun) < TimeSpan.FromSeconds(30);)
            {
                var status = await group.ReadStatusAsync(cancellation);
                if (status.Configuration.Members.ToArray().All(other => other.Store.Value != member.ID))
                {
                    return true;
                }

                await Task.Delay(TimeSpan.FromMilliseconds(100), time, cancellation);
            }

            return false;
        }
        catch (RaftException)
        {
            // The endpoint was that of the member, for example.
            return false;
        }
    }

    /// <summary>
    /// Returns how many copies a region keeps; 0 if this member has none. While a copy moves, there is one more.
    /// </summary>
    public static int CountCopies(KnownRegion region, ulong member) =>
        region.Report is not { } report || !report.Voters.Concat(report.Learners).Contains(member) ? 0
        : region.Goal is { Voters: { } voters } goal ? voters.Length + (goal.Learners?.Length ?? 0)
        : report.Voters.Length + report.Learners.Length;

    private static async Task<string?> MoveAsync(
        PlacementAccess placement,
        Member member,
        Func<ReportedRegion, bool> mustMove,
        TextWriter output,
        CancellationToken cancellation)
    {
        if (FindObstacle(placement, member.ID, mustMove) is { } obstacle)
        {
            return obstacle;
        }

        // Another command can begin to drain a second member at the same time.
        await placement.ProposeAsync(new DrainStore(member.ID, IsDraining: true), cancellation);
        return await placement.WaitUntilEmptyAsync(
            member.ID,
            mustMove,
            output,
            () => placement.Members.Count(one => one.IsDraining) > 1
                ? FindObstacle(placement, member.ID, mustMove)
                : null,
            cancellation);
    }

    // Otherwise the command would wait until another member is added.
    private static string? FindObstacle(PlacementAccess placement, ulong member, Func<ReportedRegion, bool> mustMove)
    {
        var others = placement.Members.Count(other => other.IsAvailable && other.Report.Store != member);

        // No other member needs to take the copies of a learner, or the learners of an empty region.
        var needed = placement.Regions.Where(region => !placement.Learners.Contains(member)
            && region.Report is { } report && mustMove(report)
            && (report.HasContents || report.Voters.Length > others));
        return needed.FirstOrDefault(region => CountCopies(region, member) > others) is { } found
            ? $"{placement.NameOf(member)} must keep its regions: region {RegionNumber.NameOf(found.Region)} has "
                + $"{CountCopies(found, member)} copies, and only {others} other members can have them. Add a member "
                + "first, or lower the voters with `sampan rule set`."
            : null;
    }
}
