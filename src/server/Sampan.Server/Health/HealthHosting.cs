using Sampan.Composition;
using Sampan.Health;
using Sampan.Placement;
using Sampan.Regions.Health;

namespace Sampan.Server.Health;

/// <summary>Reports this member to the others, and keeps the list of problems current. Any thread.</summary>
internal sealed class HealthHosting
{
    // A report has about 60 bytes for each replica, so a large cluster is surveyed less often.
    private const int GroupsPerInterval = 5000;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private readonly StoreHost _host;

    // Only the caller that starts the server replaces the sources.
    private volatile Func<IEnumerable<Problem>>[] _sources = [];
    private volatile string[] _unreported = [];

    /// <summary>Creates it for a store that has not started.</summary>
    public HealthHosting(StoreHost host, Func<PlacementState> getPlacement, Func<ulong, string> nameOf)
    {
        (_host, NameOf) = (host, nameOf);
        Survey = new ClusterSurvey(host, getPlacement);
        Removals = new RemovalGuard(host, Survey, nameOf);
        Problems = new ProblemList(host.Time);
        host.Questions.Answer(Question.Report, _ => Describe().Encode());
        host.Questions.Answer(Question.Removal, Removals.Answer);
    }

    /// <summary>Returns the name of a member, or its ID if it has none.</summary>
    public Func<ulong, string> NameOf { get; }

    /// <summary>Asks the members.</summary>
    public ClusterSurvey Survey { get; }

    /// <summary>Checks the removals of members.</summary>
    public RemovalGuard Removals { get; }

    /// <summary>The problems of the latest survey.</summary>
    public ProblemList Problems { get; }

    /// <summary>Returns <see cref="MemberReport.Copies"/>. Set before the store starts.</summary>
    public Func<KeyCopy[]> DescribeCopies { get; set; } = () => [];

    /// <summary>Whether the latest survey did not get the own problems of the member with this name.</summary>
    public bool IsUnreported(string member) => _unreported.Contains(member, StringComparer.Ordinal);

    /// <summary>Adds a source of this member's problems. Any thread calls it, and it must not use the disk.</summary>
    public void Add(Func<IEnumerable<Problem>> find) => _sources = [.. _sources, find];

    /// <summary>Runs a survey, and returns the problems.</summary>
    public async Task<IReadOnlyList<Problem>> ReadProblemsAsync(CancellationToken cancellation)
    {
        var health = await Survey.ReadAsync(cancellation).ConfigureAwait(false);
        var reported = health.Reports.Where(one => one.Value != MemberReport.OfEarlierRelease).Select(one => one.Key);
        _unreported = [.. health.Members.Except(reported).Select(NameOf)];
        return Problems.Update(new ClusterProblems(health, NameOf)
            .Find(Survey.Members, store => _host.Transport?.IsConnected(store) == true));
    }

    /// <summary>A job of the store: runs surveys, so that alarms, the gauge and start times need no reader.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            var intervals = 1 + ((_host.Groups?.List().Count ?? 0) / GroupsPerInterval);
            await Task.Delay(intervals * _interval, _host.Time, stopping).ConfigureAwait(false);
            await ReadProblemsAsync(stopping).ConfigureAwait(false);
        }
    }

    private MemberReport Describe() => new()
    {
        Disk = _host.Disk.State,
        Leaving = Removals.GetLeaving(),
        Problems = [.. _sources.SelectMany(find => find())],
        Replicas =
        [
            .. (_host.Groups?.List() ?? []).Select(group => group.Status).Where(status => status.Failure is null)
                .Select(ReplicaReport.Of),
        ],
        Copies = DescribeCopies(),
    };
}
