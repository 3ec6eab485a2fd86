using System.CommandLine;
using Sampan.Cli.Output;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Placement.State;
using Sampan.Placement.Steps;
using Sampan.Routing;

namespace Sampan.Cli.Regions;

/// <summary>
/// What the placement group of a cluster knew when the command began, and how the command changes it. Failures are
/// <see cref="RaftException"/>s and <see cref="CommandException"/>s.
/// </summary>
internal sealed class PlacementAccess
{
    private const string Requester = "an administrator requested it";

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeProvider _time = new BootTimeProvider();

    private readonly RemoteGroup<PlacementState> _group;
    private KnownStore[] _stores = [];

    private PlacementAccess(SampanClient client) => _group = GroupOf(client);

    /// <summary>The members, by ID.</summary>
    public IReadOnlyList<KnownStore> Members => [.. _stores.Where(store => !store.IsRemoved)];

    /// <summary>The members that do not vote.</summary>
    public IReadOnlyList<ulong> Learners { get; private set; } = [];

    /// <summary>The regions, by number.</summary>
    public IReadOnlyList<KnownRegion> Regions { get; private set; } = [];

    /// <summary>Describes regions with the names of these members.</summary>
    public RegionText Text => new(_stores);

    /// <summary>Returns the placement group, for requests that need neither members nor regions.</summary>
    public static RemoteGroup<PlacementState> GroupOf(SampanClient client) =>
        client.Group(RegionNumber.Placement.Value, PlacementClient.Commands);

    /// <summary>
    /// Reads the members and the regions. Returns null if the cluster has none, because neither its key-value store
    /// nor its message queue was ever used.
    /// </summary>
    public static async Task<PlacementAccess?> FindAsync(SampanClient client, CancellationToken cancellation)
    {
        try
        {
            // Unlike this question, a query creates the store.
            await client.Group(RegionNumber.Placement.Value).ReadStatusAsync(cancellation);
        }
        catch (RaftException exception) when (exception is { Code: RaftErrorCode.UnknownGroup, IsFinal: false })
        {
            return null;
        }

        return await OpenAsync(client, cancellation);
    }

    /// <summary>Reads the members and the regions. Creates the key-value store if it was never used.</summary>
    public static async Task<PlacementAccess> OpenAsync(SampanClient client, CancellationToken cancellation)
    {
        var placement = new PlacementAccess(client);
        await placement.ReadAsync(cancellation);
        for (var begun = _time.GetTimestamp(); _time.GetElapsedTime(begun) < placement.FindTimeForReports();)
        {
            await Task.Delay(_interval / 5, _time, cancellation);
            await placement.ReadAsync(cancellation);
        }

        placement.Learners = await ReadLearnersAsync(placement._group, cancellation);
        return placement;
    }

    /// <summary>Reads the members that do not vote.</summary>
    public static async Task<ulong[]> ReadLearnersAsync(
        RemoteGroup<PlacementState> group, CancellationToken cancellation) =>
        MemberStores.FindLearners((await group.ReadStatusAsync(cancellation)).Configuration);

    /// <summary>Reads the members and the regions again.</summary>
    public async Task ReadAsync(CancellationToken cancellation)
    {
        _stores = await _group.ReadAsync(new ListStores(WithRemoved: true), cancellation);
        var regions = new List<KnownRegion>();
        var page = new ListRegions();
        while (await _group.ReadAsync(page, cancellation) is { Length: > 0 } next)
        {
            regions.AddRange(next);
            page = new ListRegions(next[^1].Region);
        }

        Regions = regions;
    }

    /// <summary>Sends a query.</summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        IQuery<PlacementState, TResult> query, CancellationToken cancellation) => _group.ReadAsync(query, cancellation);

    /// <summary>Sends a command.</summary>
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<PlacementState, TResult> command, CancellationToken cancellation) =>
        _group.ProposeAsync(command, cancellation);

    /// <summary>Sets a rule, and returns whether its prefix had none.</summary>
    public ValueTask<bool> SetRuleAsync(PlacementRule rule, CancellationToken cancellation) =>
        ProposeAsync(SetRule.CommandOf(rule), cancellation);

    /// <summary>The name of a member; its ID if it is not known.</summary>
    public string NameOf(ulong member) => Text.NameOf(member);

    /// <summary>The names of members.</summary>
    public string NamesOf(IEnumerable<ulong> members) => Text.NamesOf(members);

    /// <summary>The regions with a replica on a member.</summary>
    public IEnumerable<ReportedRegion> FindRegionsOn(ulong member) => Regions.Select(region => region.Report)
        .OfType<ReportedRegion>()
        .Where(region => region.Voters.Contains(member) || region.Learners.Contains(member));

    /// <summary>Finds an unused empty region that has a majority if this one has; 0 if there is none.</summary>
    public ulong FindEmptyRegionFor(ReportedRegion source) => Regions.FirstOrDefault(region =>
        region is { Goal: null, Report: { HasContents: false } empty }
        && (empty.Voters.SequenceEqual(source.Voters) || empty.Voters.SequenceEqual([source.Leader]))
        && !Regions.Any(other => other.Goal?.Target == region.Region))?.Region ?? 0;

    /// <summary>
    /// Sets the goal of a region and waits until it is reached, or cannot be. Returns the exit code. Cancellation ends
    /// the wait only.
    /// </summary>
    public async Task<int> DecideAsync(
        ReportedRegion region, Goal goal, InvocationConfiguration console, CancellationToken cancellation)
    {
        if (goal.Voters?.Except(region.Voters).Intersect(Learners).ToArray() is [var learner, ..])
        {
            return await Running.FailAsync(
                console, $"{NameOf(learner)} is a learner, so it cannot vote in a region. Promote it first.");
        }

        // The placement group records a member as down only after a minute.
        var status = await _group.InspectAsync(cancellation);
        ulong[] down =
        [
            .. _stores.Where(store => store.IsDown).Select(store => store.Report.Store)
                .Union(status.Members.Where(one => one.SinceContact != TimeSpan.Zero).Select(one => one.Store.Value)),
        ];
        var number = await _group.ProposeAsync(Decide.For(region, goal, Requester, down), cancellation);
        var (name, isTold) = (RegionNumber.NameOf(region.Region), false);
        while (true)
        {
            var decisions = await _group.ReadAsync(new ListDecisions(region.Region), cancellation);
            if (Array.Find(decisions, one => one.Number == number) is not { } decision)
            {
                return await Running.FailAsync(console, $"Region {name} has many newer decisions.");
            }

            if (!isTold)
            {
                await Running.WriteLineAsync(console.Output, $"Region {name}: {decision.Text} ...");
                isTold = true;
            }

            if (decision.EndTime is { } end)
            {
                return await ReportAsync(decision, end - decision.Time, console);
            }

            await Task.Delay(_interval, _time, cancellation);
        }
    }

    /// <summary>Begins a rescue, and writes its steps until it has ended. Returns the exit code.</summary>
    public async Task<int> RescueAsync(InvocationConfiguration console, CancellationToken cancellation)
    {
        var number = await _group.ProposeAsync(new BeginRescue(Requester), cancellation);
        var written = new HashSet<string>(StringComparer.Ordinal);
        Decision? rescue;
        do
        {
            await Task.Delay(_interval, _time, cancellation);
            var decisions = await _group.ReadAsync(new ListDecisions(Count: int.MaxValue), cancellation);
            var warnings = await _group.ReadAsync(new ListWarnings(), cancellation);
            rescue = Array.Find(decisions, one => one.Number == number);
            var lines = Enumerable.Reverse(decisions)
                .Where(one => one.Number > number && !(one.Time >= rescue?.EndTime))
                .Select(one => $"Region {RegionNumber.NameOf(one.Region)}: {one.Text}, because {one.Reason}.")
                .Concat(warnings.Where(one => one.StartsWith("the rescue", StringComparison.Ordinal)));
            foreach (var line in lines.Where(written.Add))
            {
                await Running.WriteLineAsync(console.Output, line);
            }
        }
        while (rescue is { EndTime: null });

        return rescue is not { Failure: null }
            ? await Running.FailAsync(
                console, $"The rescue failed: {rescue?.Failure ?? "the history has no result"}.")
            : await SayAsync(written.Count == 0 ? "No region was lost." : "All regions are available again.");

        async Task<int> SayAsync(string line)
        {
            await Running.WriteLineAsync(console.Output, line);
            return 0;
        }
    }

    /// <summary>
    /// Waits until a member has no regions. Writes how many remain whenever that changes, and each warning.
    /// </summary>
    /// <returns>Null, or the obstacle that has ended the wait.</returns>
    public async Task<string?> WaitUntilEmptyAsync(
        ulong member,
        Func<ReportedRegion, bool> mustMove,
        TextWriter output,
        Func<string?> findObstacle,
        CancellationToken cancellation)
    {
        var (written, warned) = (0, new HashSet<string>(StringComparer.Ordinal));
        while (FindRegionsOn(member).Count(mustMove) is > 0 and var count)
        {
            if (findObstacle() is { } obstacle)
            {
                return obstacle;
            }

            if (count != written)
            {
                await Running.WriteLineAsync(output, $"{RegionRows.Count(count)} left on {NameOf(member)}");
                written = count;
            }

            var warnings = await _group.ReadAsync(new ListWarnings(), cancellation);
            foreach (var warning in warnings.Where(warned.Add))
            {
                await Running.WriteLineAsync(output, $"Warning: {warning}.");
            }

            await Task.Delay(_interval, _time, cancellation);
            await ReadAsync(cancellation);
        }

        return null;
    }

    // Directly after the first use of the store, its region and members have not reported yet. The wait for a member is
    // short, because it may be down.
    private TimeSpan FindTimeForReports()
    {
        var voters = Regions.SelectMany(region => region.Report?.Voters ?? []).ToArray();
        return TimeSpan.FromSeconds(
            voters.Length == 0 ? 30 : voters.Except(_stores.Select(store => store.Report.Store)).Any() ? 2 : 0);
    }

    private static async Task<int> ReportAsync(Decision decision, TimeSpan time, InvocationConfiguration console)
    {
        if (decision.Failure is { } failure)
        {
            return await Running.FailAsync(
                console, $"Region {RegionNumber.NameOf(decision.Region)}: {failure.TrimEnd('.')}.");
        }

        await Running.WriteLineAsync(console.Output, $"Done after {RegionRows.Seconds(time)}.");
        return 0;
    }
}
