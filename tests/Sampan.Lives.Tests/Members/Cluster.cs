using Sampan.GroupAccess;
using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;
using Sampan.Server;
using Sampan.Server.Health;
using Sampan.Server.Parts;

namespace Sampan.Lives.Tests.Members;

/// <summary>The members of a cluster, the clients that keep writing to all its parts, and their checks.</summary>
internal sealed class Cluster
{
    /// <summary>How long receipts and messages are kept. No life is so long.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromHours(6);

    // These problems describe the last minutes, and not the present.
    private static readonly string[] _memories = ["elections", "disk_slow", "clock_jumped"];

    private readonly World _world;
    private readonly List<Node> _all = [];
    private int _topics;

    public Cluster(World world)
    {
        _world = world;
        Transfers = new Transfers(world);
        Messages = new Messages(world, this, "orders", partitions: 4);
        Loads = [new EtcdKeys(), Transfers, Messages, new Commits(this)];
        world.Describe = () => _all.SelectMany(Describe);
    }

    /// <summary>The voters, whose addresses the clients have.</summary>
    public List<Node> Members { get; } = [];

    /// <summary>The settings that new computers get.</summary>
    public Dictionary<string, string> Flags { get; } = new(StringComparer.Ordinal);

    /// <summary>The further group that the programs of new computers have.</summary>
    public HostedGroup? Hosted { get; set; }

    public Transfers Transfers { get; }

    public Messages Messages { get; }

    public List<Load> Loads { get; }

    public Node CreateNode()
    {
        _all.Add(new Node(_world, (ulong)_all.Count + 1) { Hosted = Hosted });
        Flags.ToList().ForEach(flag => _all[^1].Flags[flag.Key] = flag.Value);
        return _all[^1];
    }

    public Node? Find(string? host) => host is null ? null : _all[(int)Computer.NumberOf(host).Value - 1];

    public void KeepWriting()
    {
        if (Members.Count > 0 && _world.Choose(Members).Running is { } member)
        {
            _world.Observe(_world.Choose(Loads).WriteAsync(member), failure => Node.RefusalOf(failure) is not null);
        }

        _world.Plan(_world.UpTo(1), KeepWriting);
    }

    /// <summary>Repeats requests through running members until they succeed.</summary>
    public void Do(string goal, Func<Clients, Task> call) => _world.Repeat(
        goal, () => _world.Shuffle(Members).OrderBy(member => member.Running is null).First().Call(call));

    /// <summary>Checks that the cluster does everything that a new one does.</summary>
    public void AssertLikeNew()
    {
        _world.Note("check");
        var topic = new Messages(_world, this, $"new-{++_topics}", partitions: 1);
        Do("create a topic", topic.CreateAsync);
        Do("write to a new topic", topic.WriteAsync);
        ChangeRegion();
        AssertServes(Members);
        Do("export the accounts", Transfers.CheckExportAsync);
        AwaitNoProblem();
        if (Members.Count >= 3 && _world.Random.Chance(1, 2))
        {
            var lost = _world.Choose(Members);
            lost.Stop();
            AssertServes([.. Members.Except([lost])]);
            AwaitProblem("member_down");
            lost.Start();
        }

        Do("read a new topic", topic.CheckAsync);
        Do("delete a topic", topic.DeleteAsync);
        Loads.ForEach(load => load.MarkSafe());
        AwaitNoProblem();
    }

    /// <summary>Splits or merges the region of a key, or of any account.</summary>
    public void ChangeRegion(Bytes? key = null) => Do(
        "split or merge a region", member => ChangeRegionAsync(member, key ?? _world.Choose(Transfers.Accounts)));

    public void AssertServes(IReadOnlyList<Node> members)
    {
        foreach (var (member, load) in members.SelectMany(_ => Loads, (member, load) => (member, load)))
        {
            _world.Repeat($"write {load.GetType().Name}", () => member.Call(load.WriteAsync));
            _world.Repeat($"read {load.GetType().Name}", () => member.Call(load.CheckAsync));
        }
    }

    /// <summary>Waits until a group has exactly these voters and learners, as the first voter knows.</summary>
    public void AwaitMembers(GroupId group, IReadOnlyList<Node> voters, params Node[] learners) => _world.Await(() =>
        voters[0].StatusOf(group)?.Configuration is { IsJoint: false } members
        && members.Members.ToArray().Select(one => (one.Store.Value, members.IsVoter(one.Replica))).ToHashSet()
            .SetEquals([.. voters.Select(one => (one.Id, true)), .. learners.Select(one => (one.Id, false))]));

    public void Lead(Node node, GroupId group) => _world.Repeat($"lead group {group}", () => node.Call(member =>
        new LocalChannel(group, member.Core.Host).Group is { Status: { IsLeader: false } status } replica
            ? replica.TransferLeadershipAsync(status.Replica, default).AsTask()
            : Task.CompletedTask));

    /// <summary>Waits until a member lists a problem, and returns its text.</summary>
    public string? AwaitProblem(string code)
    {
        Problem? found = null;
        Do($"see the problem {code}", async member =>
        {
            var problems = await member.Core.Cluster.ReadProblemsAsync(default);
            found = problems.FirstOrDefault(one => string.Equals(one.Code, code, StringComparison.Ordinal));
            RefusedException.Unless(found is not null, $"[{string.Join(' ', problems.Select(one => one.Code))}]");
        });
        return found?.Text;
    }

    // Unlike the list for people, this one includes the problems that have only just begun.
    public void AwaitNoProblem() => Do("become healthy", async member =>
    {
        var survey = member.Core.Cluster.Survey;
        var health = await survey.ReadAsync(default);
        var problems = new ClusterProblems(health, member.Core.Text.NameOf).Find(survey.Members, _ => true)
            .Where(one => one.Severity > Severity.Note).ExceptBy(_memories, one => one.Code, StringComparer.Ordinal)
            .ToList();
        var problem = problems.FirstOrDefault();
        Assert.True(problem?.Code is not "keys_differ", problem?.Text);
        if (problem?.Text.Contains("it has no keys, and `sampan region rescue`", StringComparison.Ordinal) == true)
        {
            await Administrator.DecideAsync(member, new BeginRescue("the list of problems advised it"));
        }

        RefusedException.Unless(problem is null, $"{problem?.Code}: {problem?.Text}");
        RefusedException.Unless(health.Voters.ToHashSet().SetEquals(Members.Select(one => one.Id)), "other voters");
    });

    private static IEnumerable<string> Describe(Node node) => node.Running?.Core is not { } core ? [] :
    [
        $"{node.Name} ({node.Id}) {core.Host.Events.Obstacle}",
        .. from status in core.Host.Groups.List().Select(one => one.Status)
           let members = status.Configuration.Members.ToArray().Select(one => core.Text.NameOf(one.Store.Value)
               + (status.Configuration.IsVoter(one.Replica) ? null : "?") + (one.Replica == status.Leader ? "*" : null))
           let region = RegionNumber.Of(status.Group)
           select $"  {(region > 0 ? $"region {RegionNumber.NameOf(region)}" : status.Group)}: term {status.Term}, "
               + $"applied {status.AppliedIndex} of {status.LastIndex}, [{string.Join(' ', members)}] {status.Failure}",
        .. core.Regions.Replicas.State.Decisions.TakeLast(IsPlacing(core) ? 200 : 0).Select(one =>
            $"  {one.Time:T} to {one.EndTime:T}: {RegionNumber.NameOf(one.Region)} {one.Text}. {one.Failure}"),
    ];

    private static bool IsPlacing(MemberCore core) => core.Host.StatusOf(RegionNumber.Placement)?.IsLeader == true;

    private static async Task ChangeRegionAsync(Clients member, Bytes chosen)
    {
        var key = chosen.ToArray();
        await member.Keys.GetAsync(key);
        var all = await member.Placement.ReadAsync(new ListRegions(), ReadConsistency.Linearizable, default);
        var regions = all.Select(one => one.Report).OfType<ReportedRegion>().Where(one => one.Keys is { }).ToList();
        var source = regions.Find(one => one.Keys!.Range.Contains(key)) ?? throw new RefusedException("no report");
        var previous = regions.Find(one => one.Keys!.IsFollowedBy(source.Keys!));
        var isSplit = previous is null || (regions.Count < 4 && source.Keys!.CanDivideAt(key));
        var goal = isSplit ? Goal.OfSplit(0, key) : Goal.OfMerge(previous!.Region);
        await Administrator.DecideAsync(member, Decide.For(source, goal, "the test requested it"));
    }
}
