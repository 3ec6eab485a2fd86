using Sampan.Composition;
using Sampan.Health;
using Sampan.Placement;
using Sampan.Regions.Health;

namespace Sampan.Server.Health;

/// <summary>Reports this member to the others, and keeps the list of problems current. Any thread.</summary>
internal sealed class ClusterWatch
{
    // A report has about 60 bytes for each replica, so a large cluster is surveyed less often.
    private const int GroupsPerInterval = 5000;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private readonly StoreHost _host;

    private volatile string[] _unreported = [];

    /// <summary>Creates it for a store that has not started.</summary>
    public ClusterWatch(StoreHost host, Func<PlacementState> getPlacement, Func<ulong, string> nameOf)
    {
        (_host, NameOf) = (host, nameOf);
        Survey = new ClusterSurvey(host, getPlacement);
        Removals = new RemovalGuard(host, Survey, nameOf);
        Problems = new ProblemList(host.Time);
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

    /// <summary>Whether the latest survey did not get the own problems of the member with this name.</summary>
    public bool IsUnreported(string member) => _unreported.Contains(member, StringComparer.Ordinal);

    /// <summary>Runs a survey, and returns the problems.</summary>
    public async Task<IReadOnlyList<Problem>> ReadProblemsAsync(CancellationToken cancellation) =>
        UpdateProblems(await Survey.ReadAsync(cancellation).ConfigureAwait(false));

    /// <summary>Returns the problems of a survey, which become the current ones.</summary>
    public IReadOnlyList<Problem> UpdateProblems(ClusterHealth health)
    {
        _unreported = [.. health.Members.Except(health.Reports.Keys).Select(NameOf)];
        return Problems.Update(new ClusterProblems(health, NameOf) { Self = _host.Self.Value }
            .Find(Survey.Members, store => _host.Transport?.IsConnected(store) == true));
    }

    /// <summary>Declares the job that runs surveys, so that alarms, the gauge and start times need no reader.</summary>
    public StoreJob DeclareJob() => new("find problems", ReadProblemsAsync)
    {
        Interval = () => (1 + (_host.Groups.List().Count / GroupsPerInterval)) * _interval,
        IsDelayed = true,
    };

    /// <summary>Returns the report of this member, with what its parts have found.</summary>
    public MemberReport Describe(IEnumerable<Problem> problems, KeyCopy[] copies) => new()
    {
        Disk = _host.Disk.State,
        Leaving = Removals.GetLeaving(),
        Problems = [.. problems],
        Replicas = [.. _host.Statuses.Where(status => status.Failure is null).Select(ReplicaReport.Of)],
        Copies = copies,
        Peers =
        [
            .. Survey.Members.Where(one => one.Store != _host.Self && _host.Transport?.IsConnected(one.Store) == true)
                .Select(one => one.Store.Value),
        ],
    };
}
