using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Grpc;
using Sampan.Io;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Storage.Identity;

namespace Sampan.Lives.Tests.Members;

/// <summary>A simulated computer with a settings file, on which a real <see cref="ServerMember"/> can run.</summary>
internal sealed class Node
{
    public const string Token = "initial-cluster-token", State = "initial-cluster-state", Peers = "initial-cluster";

    public static readonly string DataPath = Path.GetFullPath("/member");

    private readonly World _world;
    private Dictionary<string, string>? _firstFlags;

    public Node(World world, ulong number)
    {
        _world = world;
        Computer = new Computer(world, number);
        Flags = new(StringComparer.Ordinal)
        {
            ["name"] = $"m{number}",
            ["corrupt-check-time"] = "10s",
            ["file-check-time"] = "20s",
            ["data-dir"] = DataPath,
            ["listen-peer-urls"] = "http://0.0.0.0:1",
            ["peer-client-cert-auth"] = "false",
            ["initial-advertise-peer-urls"] = Url,
            ["listen-kafka-address"] = "0.0.0.0:2",
            ["advertise-kafka-address"] = $"{Computer.Host}:2",
        };
    }

    public Computer Computer { get; }

    public Dictionary<string, string> Flags { get; }

    /// <summary>The settings of its first start.</summary>
    public Dictionary<string, string> FirstFlags => _firstFlags ?? Flags;

    public Settings Settings => Settings.Gather(Flags, new Dictionary<string, string>(StringComparer.Ordinal), null);

    public string Name => Flags["name"];

    public string Url => $"http://{Computer.Host}:1";

    /// <summary>A further group that its program has.</summary>
    public HostedGroup? Hosted { get; set; }

    /// <summary>The ID of the member that last ran here.</summary>
    public ulong Id { get; set; }

    /// <summary>The member, from the end of its start until the end of its process.</summary>
    public Clients? Running { get; private set; }

    /// <summary>Why the last process has ended by itself; null if it has not.</summary>
    public string? Exit { get; private set; }

    /// <summary>Whether that process has told its service manager not to restart it.</summary>
    public bool IsRemoved { get; private set; }

    /// <summary>Whether a failure of the running store is expected.</summary>
    public bool MayFail { get; set; }

    /// <summary>Whether its disk can keep the store from opening.</summary>
    public bool MayFailToStart { get; set; }

    /// <summary>Returns why a request has failed, if that is an answer of the product.</summary>
    public static string? RefusalOf(Exception? failure) =>
        failure is RaftException or GrpcException or CommandException or RefusedException ? failure.Message : null;

    public GroupStatus? StatusOf(GroupId group) => Running?.Core.Host.StatusOf(group);

    public void Start()
    {
        _world.Note($"  start {Name}");
        Exit = null;
        _firstFlags ??= new(Flags, StringComparer.Ordinal);
        _world.Observe(RunAsync(Computer.Launch()));
    }

    /// <summary>Stops the process in an orderly way, kills it, or cuts its power.</summary>
    public void Stop()
    {
        if (Running?.Member is { } member && _world.Random.Chance(1, 3) && Call(async _ =>
            {
                await member.Core.Host.HandOverAsync(CancellationToken.None);
                await member.StopAsync();
                await member.DisposeAsync();
            }) is null)
        {
            Running?.Close();
            Running = null;
            Computer.Join(member.Core.Host.Dispose);
        }

        Kill();
    }

    public void Restart()
    {
        Kill();
        Start();
    }

    public void Kill()
    {
        if (Computer.Process is not null)
        {
            _world.Note($"  stop {Name}");
            Computer.Kill(losesPower: _world.Random.Chance(1, 2));
            Running?.Close();
            Running = null;
        }
    }

    /// <summary>Runs requests until they end or the process dies. Returns why they have failed.</summary>
    public string? Call(Func<Clients, Task> call)
    {
        if (Running is not { } clients)
        {
            return $"{Name} does not run. {Exit}";
        }

        var task = Record.ExceptionAsync(() => call(clients));
        var hasEnded = _world.RunUntil(() => task.IsCompleted || Running != clients, TimeSpan.FromMinutes(2));
        Assert.True(hasEnded, $"A request to {Name} hangs.");
        return !task.IsCompleted ? $"{Name} has died"
            : task.GetAwaiter().GetResult() is not { } failure ? null
            : $"{Name} answers: {RefusalOf(failure) ?? throw new InvalidOperationException(failure.Message, failure)}";
    }

    // The steps of `sampan server`, without those for sockets.
    private async Task RunAsync(StoreEnvironment machine)
    {
        var process = Computer.Process!;
        try
        {
            var given = StoredStore.ReadOptions(Settings, machine.Files);
            var options = await new MemberStart(given, machine.Files, machine.Time, Computer)
            {
                AskAsync = peer => Connections.AskAsync(_world, Computer.Number, peer.PeerUrl.Host),
            }.FitAsync(CancellationToken.None);
            await Task.Delay(TimeSpan.FromMilliseconds(1), machine.Time);

            Id = options.Self.Id;
            var core = new MemberCore(options, machine, Computer.Keys, new LoggerFactory([Computer]))
            {
                Restart = () => process.Post(Restart),
            };
            var member = new ServerMember(core, Hosted is null ? [] : [Hosted]);
            core.Host.Listen();
            await Computer.OpenAsync(() => core.Host.Open());
            await member.StartStoreAsync(CancellationToken.None);
            var clients = new Clients(member);
            await member.StartPartsAsync(CancellationToken.None);
            member.StartJobs();
            Running = process.IsAlive ? clients : Running;

            var reason = await core.Host.Events.Failure;
            Assert.True(MayFail || !process.IsAlive, $"{Name} has failed: {reason}");
            End(reason, core.Host.Events.IsRemoved);
        }
        catch (Exception refusal) when (refusal is ServerFailedException or StoreRefusedException || !process.IsAlive
            || (MayFailToStart && refusal is FileSystemException or StorageFullException))
        {
            End(refusal.Message, refusal is ServerFailedException { IsRemoved: true });
        }

        void End(string reason, bool isRemoved)
        {
            if (process.IsAlive)
            {
                _world.Note($"  {Name} exits: {reason}");
                Kill();
                Exit = reason;
                IsRemoved = isRemoved;
            }
        }
    }
}
