using System.CommandLine;
using Sampan.Cli.Inspect;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Protocol.Etcd;
using Sampan.Server;
using Sampan.Server.Endpoints;
using Sampan.Server.Options;
using Sampan.Storage.Recovery;

namespace Sampan.Lives.Tests.Members;

/// <summary>Takes the steps of the manual, each as early as the product allows, and repeats refused ones.</summary>
internal sealed class Administrator(World world)
{
    private int _restores;

    public Cluster Cluster { get; } = new(world);

    private List<Node> Members => Cluster.Members;

    /// <summary>Proposes a decision to the placement group, and waits until it is carried out.</summary>
    public static async Task DecideAsync(Clients member, ICommand<PlacementState, ulong> command)
    {
        var number = await member.Placement.ProposeAsync(command, term: null, default);
        Decision? decision;
        do
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), member.Core.Time);
            decision = Array.Find(await ReadHistoryAsync(member), one => one.Number == number);
        }
        while (decision is { EndTime: null });
        RefusedException.Unless(decision is { Failure: null }, $"{decision?.Failure}");
    }

    public static async Task<Decision[]> ReadHistoryAsync(Clients member) =>
        await member.Placement.ReadAsync(new ListDecisions(Count: int.MaxValue), ReadConsistency.Linearizable, default);

    public static void List(IReadOnlyList<Node> nodes, string state)
    {
        foreach (var node in nodes)
        {
            node.Flags[Node.Peers] = string.Join(',', nodes.Select(one => $"{one.Name}={one.Url}"));
            node.Flags[Node.State] = state;
        }
    }

    /// <summary>Starts a new cluster. It has only etcd keys until <see cref="UseAllParts"/>.</summary>
    public Administrator Found(int members)
    {
        Members.AddRange(Enumerable.Range(0, members).Select(_ => Cluster.CreateNode()));
        List(Members, "new");
        Start(Members);
        Members.ForEach(member => world.Repeat("found the cluster", () => member.Call(Cluster.Loads[0].WriteAsync)));
        return this;
    }

    public Administrator UseAllParts()
    {
        Cluster.KeepWriting();
        Cluster.Do("create the first topic", Cluster.Messages.CreateAsync);
        Cluster.AssertLikeNew();
        return this;
    }

    /// <summary>Gives the regions of a large cluster three voters.</summary>
    public Administrator KeepThreeVoters()
    {
        var rule = new SetRule(Placement.Rules.PlacementRule.Default);
        Cluster.Do("set the rule", async member => await member.Placement.ProposeAsync(rule, term: null, default));
        world.Await(() => Cluster.Members[0].Running?.Core.Regions.Replicas.State.Regions.Values
            .All(region => region is { Goal: null, Report.Voters.Length: <= 3 }) == true);
        return this;
    }

    /// <summary>Starts members in any order, and sometimes far apart.</summary>
    public void Start(IEnumerable<Node> nodes)
    {
        foreach (var node in world.Shuffle(nodes))
        {
            node.Start();
            world.Pass(world.UpTo(world.Choose([0.01, 1, 10])));
        }
    }

    public void StopAll() => Array.ForEach(world.Shuffle(Members), member => member.Stop());

    public void AwaitSafeToStop(Node node) => Cluster.Do($"stop {node.Name} safely", async member =>
    {
        var (status, text) = await new ClusterEndpoints(member.Core.Cluster, member.Core.Regions, node.Id)
            .CheckStopAsync(null, [], default);
        RefusedException.Unless(status == 200, text);
    });

    public Node Add(Node node, bool isLearner = false)
    {
        var request = new MemberAddRequest { PeerURLs = { node.Url }, IsLearner = isLearner };
        Change($"add {node.Name}", list => list.Any(one => one.PeerURLs.Contains(node.Url)), member =>
            member.EtcdAsync<MemberAddResponse>(request));
        node.Flags[Node.Peers] = string.Join(',', Members.Append(node).Select(one => $"{one.Name}={one.Url}"));
        node.Flags[Node.State] = "existing";
        node.MayFail = false;
        world.Repeat($"start {node.Name}", () =>
        {
            // A service manager repeats a start that has failed.
            if (node.Computer.Process is null)
            {
                node.Start();
            }

            world.RunUntil(() => node.Running is not null || node.Exit is not null, TimeSpan.FromMinutes(1));
            return node.Call(_ => Task.CompletedTask);
        });
        Members.AddRange(isLearner ? [] : [node]);
        return node;
    }

    public void Promote(Node node)
    {
        Change($"promote {node.Name}", list => !list.Any(one => one.ID == node.Id && one.IsLearner), member =>
            member.EtcdAsync<MemberPromoteResponse>(new MemberPromoteRequest { ID = node.Id }));
        Members.Add(node);
    }

    /// <summary>Removes a member, and waits until it has exited.</summary>
    public void Remove(Node node)
    {
        Members.Remove(node);
        node.MayFail = true;
        Change($"remove {node.Name}", list => list.All(one => one.ID != node.Id), member =>
            member.EtcdAsync<MemberRemoveResponse>(new MemberRemoveRequest { ID = node.Id }));
        world.Repeat("complete a removal", () => node.Computer.Process is null ? null : $"{node.Name} still runs");
    }

    /// <summary>Runs <c>sampan region rescue</c>.</summary>
    public void Rescue()
    {
        world.Note("  rescue");
        var begun = world.Now;
        Cluster.Transfers.Forget(all: false);
        Cluster.Messages.Forget(all: false);
        Cluster.Do("rescue the regions", member => DecideAsync(member, new BeginRescue("the test requested it")));
        AcceptLosses(begun);
    }

    /// <summary>The same as <see cref="BeginRecovery"/>, but it returns when the member serves keys.</summary>
    public string Recover(Node survivor)
    {
        var begun = world.Now;
        var output = BeginRecovery(survivor);
        CompleteRecovery(begun);
        return output;
    }

    /// <summary>Runs <c>sampan recover</c>, and returns its output. The clients then know only this member.</summary>
    public string BeginRecovery(Node survivor)
    {
        KeepOnly([survivor]);
        var (code, output) = RunRecover(survivor, []);
        Assert.True(code == 0, $"The recovery has failed: {output}");
        survivor.Start();
        return output;
    }

    /// <summary>Stops the survivors of a disaster. The clients then know only them.</summary>
    public void KeepOnly(Node[] survivors)
    {
        Array.ForEach(survivors, survivor => survivor.Kill());
        Members.Clear();
        Members.AddRange(survivors);
        Cluster.Loads.ForEach(load => load.Forget(all: false));
    }

    /// <summary>Runs <c>sampan recover --describe</c> on stopped members.</summary>
    public static Survivor[] Describe(params Node[] survivors) => Array.ConvertAll(survivors, survivor =>
    {
        var (_, output) = RunCommand(
            survivor, (machine, console) => RecoverCommand.DescribeAsync(machine, new(Node.DataPath), console));
        return SurvivorText.TryDecode(output) ?? throw new InvalidOperationException(output);
    });

    /// <summary>Runs <c>sampan recover --give-up-others</c> on a stopped member.</summary>
    public (int Code, string Output) RunRecover(Node survivor, Survivor[] all)
    {
        world.Note($"  recover {survivor.Name}");
        var request = new RecoveryRequest(Node.DataPath) { Survivors = all, IsConfirmed = true };
        return RunCommand(survivor, (machine, console) => RecoverCommand.RunAsync(machine, request, console));
    }

    /// <summary>Waits until keys are served, and gives up missing data if asked to. Returns the losses.</summary>
    public List<DataLoss> CompleteRecovery(DateTimeOffset begun)
    {
        Cluster.Do("read after a recovery", async member =>
        {
            if (Array.Exists(member.Core.Regions.Replicas.State.Warnings, PlacementWarnings.IsOfRecovery))
            {
                await DecideAsync(member, new BeginRescue("the warning advised it"));
            }

            await member.Keys.GetAsync("any");
        });
        return AcceptLosses(begun);
    }

    public byte[] Save(bool hasMessages = true)
    {
        using var file = new MemoryStream();
        Cluster.Loads.ForEach(load => load.MarkSafe());
        Cluster.Do("save a backup", member =>
        {
            file.SetLength(0);
            return member.Member.Backups.SendAsync(hasMessages, part => file.WriteAsync(part).AsTask(), default);
        });
        return file.ToArray();
    }

    /// <summary>Restores a backup on all stopped members. Returns false if one refuses its list of members.</summary>
    public bool TryRestore(byte[] backup)
    {
        _restores++;
        Cluster.Loads.ForEach(load => load.Forget(all: false));
        return Members.TrueForAll(node =>
        {
            node.Flags[Node.Token] = $"restore-{_restores}";
            node.Computer.Wipe();
            return node.Computer.Run(machine =>
            {
                using (var file = machine.Files.Open("/backup", FileOpenMode.CreateNew))
                {
                    file.Write(0, backup);
                }

                var restore = new MemberRestore(machine, InitialMember.From(node.Settings))
                {
                    RequiresSavedMembers = true,
                    SkippedOffsets = QueueSettings.ReadSkippedOffsets(node.Settings),
                };
                var failure = Record.Exception(() => restore.Run("/backup", MemberRestore.ToClock));
                Assert.True(failure?.Message.StartsWith(Node.Peers, StringComparison.Ordinal) != false, $"{failure}");
                return failure is null;
            });
        });
    }

    private static (int Code, string Output) RunCommand(
        Node stopped, Func<StoreEnvironment, InvocationConfiguration, Task<int>> command)
    {
        using var output = new StringWriter();
        var console = new InvocationConfiguration { Output = output, Error = output };
        var code = stopped.Computer.Run(machine => command(machine, console).GetAwaiter().GetResult());
        return (code, output.ToString());
    }

    // Old records may be missing, and the total may be wrong, only if `sampan region history` says so.
    private List<DataLoss> AcceptLosses(DateTimeOffset begun)
    {
        Decision[] history = [];
        Cluster.Do("read the history", async member => history = await ReadHistoryAsync(member));
        var losses = history.Where(one => one.Time >= begun).Select(DataLoss.Of).OfType<DataLoss>().ToList();
        Cluster.Transfers.Total = losses.Exists(loss => loss.Partitions is null) ? null : Cluster.Transfers.Total;
        Cluster.Transfers.Forget(all: losses.Contains(DataLoss.Keys));
        Cluster.Messages.Forget(all: losses.Exists(loss => loss.Partitions is not null));
        return losses;
    }

    // Any member can crash during a change. It is restarted at once.
    private void Change(string goal, Func<IList<Member>, bool> isDone, Func<Clients, Task> change)
    {
        world.Note($"  {goal}");
        var victim = world.Random.Chance(1, 4) ? world.Choose(Members) : null;
        world.Plan(world.UpTo(world.Choose([0.01, 0.1])), () =>
        {
            if (victim?.Running is not null)
            {
                victim.Restart();
            }
        });
        Cluster.Do(goal, async member =>
        {
            var list = await member.EtcdAsync<MemberListResponse>(new MemberListRequest { Linearizable = true });
            await (isDone(list.Members) ? Task.CompletedTask : change(member));
        });
        victim = null;
    }
}
