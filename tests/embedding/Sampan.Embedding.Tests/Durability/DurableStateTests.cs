using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Backups;
using Sampan.Composition;
using Sampan.Hosts;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Purpose: a state in RocksDB has what a state in memory has.</summary>
[Trait("Level", "Slow")]
public sealed class DurableStateTests : IDisposable
{
    private static readonly CommandId _id = new("order", TimeSpan.FromHours(1));

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-durable-").FullName;
    private readonly StockFaults _faults = new();
    private readonly LogLines _log = new();

    public void Dispose()
    {
        _log.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_host_passes_its_services_and_a_stop_commits_and_disposes_the_state()
    {
        var commands = 0;
        _faults.BeforeCommand = _ => commands++;
        for (var run = 1; run <= 2; run++)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
            builder.Services.AddSingleton(_faults);
            var limit = TimeSpan.FromMinutes(1);
            builder.AddSampan(options => (options.DataPath, options.RequestTimeout) = (_folder, limit))
                .AddGroup<Stock>(1).Command<Stock.Add>("add");
            using var host = builder.Build();
            await host.StartAsync();
            var stock = host.Services.GetRequiredService<Group<Stock>>();
            Assert.Equal(5, await stock.ProposeAsync(new Stock.Add("a", 5), _id));
            Assert.Equal(5 + run, await stock.ProposeAsync(new Stock.Add("a", 1)));
            Assert.Single(_faults.Open);
            await host.StopAsync();
            Assert.Empty(_faults.Open);
        }

        Assert.Equal(3, commands);
    }

    [Fact]
    public async Task Groups_are_created_led_watched_and_deleted_at_run_time()
    {
        await using var store = await StartAsync(groups => groups.AddGroups<Stock>(7, 9).Command<Stock.Add>("add"));
        var stock = await store.Groups<Stock>().CreateAsync(8, [1]);
        using var stopping = new CancellationTokenSource();
        var leading = stock.LeadAsync(term => stock.ProposeAsync(new Stock.Add("a", 2), term).AsTask(), stopping.Token);
        Assert.Equal(2, await stock.WatchAsync(state => state["a"]).FirstAsync(sum => sum > 0));
        await stopping.CancelAsync();
        await leading;
        await Assert.ThrowsAsync<CommandException>(async () => await stock.ProposeAsync(new Stock.Add("a", 0)));

        await store.Groups<Stock>().DeleteAsync(8);
        await Poll.UntilAsync(() => !Directory.Exists(Path.Combine(store.Options.FullDataPath, "states", "8")));
        Assert.Empty(_faults.Open);
    }

    [Fact]
    public async Task A_restored_state_keeps_its_IDs_and_reaches_a_new_store()
    {
        var backup = Path.Combine(_folder, "backup");
        await using (var first = await StartAsync(Declare))
        {
            await first.Group<Stock>().ProposeAsync(new Stock.Add("a", 5), _id);
            await first.SaveAsync(1, backup);
        }

        var ports = Ports.Take(2);
        var options = OptionsOf("restored") with
        {
            Stores = new Dictionary<ulong, string> { [1] = $"127.0.0.1:{ports[0]}", [2] = $"127.0.0.1:{ports[1]}" },
            Founders = [1],
        };
        options.Cluster = new StoreRestore { Options = options, Paths = [backup] }.Run(new StoreEnvironment()).Cluster;
        await using var restored = await StartAsync(Declare, options);
        await using var added = await StartAsync(Declare, options with { Store = 2, DataPath = $"{_folder}/added" });
        await restored.Group<Stock>().AddMemberAsync(2);
        Assert.Equal(5, await added.Group<Stock>().ProposeAsync(new Stock.Add("a", 5), _id));
        Assert.Equal(6, await added.Group<Stock>().ProposeAsync(new Stock.Add("a", 1)));
    }

    [Fact]
    public async Task A_follower_keeps_the_files_that_it_has_and_old_checkpoints_are_deleted()
    {
        await using var cluster = await StartClusterAsync(3, options => options.SnapshotLogBytes = 64 * 1024);
        await cluster.Group<Stock>(1).ProposeAsync(new Stock.Add("a", 1));
        var added = await cluster.AddStoreAsync();
        await cluster.Group<Stock>(1).AddMemberAsync(added);
        var leader = await cluster.LeaderAsync();
        var stock = cluster.Group<Stock>(leader);
        var state = await cluster.Group<Stock>(added).ReadAsync(one => one.Directory);
        var file = Assert.Single(Directory.GetFiles(state, "*.sst"));
        var behind = stock.Raft.Status.LastIndex + 10;
        await Poll.UntilAsync(() => Directory.GetDirectories($"{state}/..").Length == 1);
        await cluster.StopAsync(added);

        // A file that is sent or copied again has another time.
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
        var sum = 0L;
        await Poll.UntilAsync(async () =>
        {
            sum = await stock.ProposeAsync(new Stock.Add("a", 1, new string('x', 30_000)));
            return stock.Raft.Status.FirstIndex > behind;
        });
        await cluster.StartAsync(added);
        Assert.Equal(sum, await cluster.Group<Stock>(added).ReadAsync(one => one["a"]));
        Assert.Equal(2, Directory.GetFiles(state, "*.sst").Length);
        Assert.Equal(DateTime.UnixEpoch, File.GetLastWriteTimeUtc(file));
    }

    [Fact]
    public async Task A_failed_checkpoint_stops_nothing_and_a_stop_cancels_a_running_one()
    {
        var store = await StartAsync(Declare);
        var stock = store.Group<Stock>();
        await stock.ProposeAsync(new Stock.Add("a", 1));
        _faults.DuringCheckpoint = _ => throw new IOException("no room");
        var failure = await Assert.ThrowsAsync<RaftException>(() => stock.Raft.TakeSnapshotAsync(default).AsTask());
        Assert.Contains("checkpoint: no room", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<RaftException>(() => stock.SaveAsync(Path.Combine(_folder, "backup")));

        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var wasOpen = false;
        _faults.DuringCheckpoint = cancellation =>
        {
            began.SetResult();
            cancellation.WaitHandle.WaitOne();
            wasOpen = !_faults.Open.IsEmpty;
        };
        var snapshot = stock.Raft.TakeSnapshotAsync(default).AsTask();
        await began.Task;
        Assert.Equal(2, await stock.ProposeAsync(new Stock.Add("a", 1)));
        await store.DisposeAsync();
        await Assert.ThrowsAsync<RaftException>(() => snapshot);
        Assert.True(wasOpen);
        Assert.Empty(_faults.Open);
    }

    [Fact]
    public async Task A_checkpoint_without_the_last_commit_is_no_backup_and_no_snapshot()
    {
        await using var store = await StartAsync(Declare);
        var stock = store.Group<Stock>();
        await stock.ProposeAsync(new Stock.Add("a", 1));
        _faults.KeptCheckpoint = Path.Combine(_folder, "kept");
        await stock.SaveAsync(Path.Combine(_folder, "first"));
        await stock.ProposeAsync(new Stock.Add("a", 1));
        Func<Task>[] users =
        [
            () => stock.SaveAsync(Path.Combine(_folder, "second")),
            () => stock.Raft.TakeSnapshotAsync(default).AsTask(),
        ];
        foreach (var use in users)
        {
            var failure = await Assert.ThrowsAsync<RaftException>(use);
            Assert.Contains("Stock.BeginCheckpoint must freeze all committed data", failure.Message);
        }
    }

    [Fact]
    public async Task A_replica_that_differs_gets_the_state_of_the_majority()
    {
        await using var cluster = await StartClusterAsync(3);
        _faults.BeforeCommand = state => state["hidden"] = state.IsOn(3) ? 13 : 0;
        await cluster.Group<Stock>(1).ProposeAsync(new Stock.Add("a", 1));
        await _log.WhenAsync("has replaced its state with that of the leader");
        Assert.Equal((1, 0), await cluster.Group<Stock>(3).ReadAsync(state => (state["a"], state["hidden"])));
    }

    [Fact]
    public async Task A_replay_with_other_results_is_refused_and_not_committed()
    {
        await using var cluster = await StartClusterAsync(1);
        var stock = cluster.Group<Stock>(1);
        await stock.ReadAsync(state => state["a"]);
        _faults.BeforeCommand = _ => _faults.BeforeCommit = _ => throw new IOException("the disk is full");
        Assert.Equal(5, await stock.ProposeAsync(new Stock.Add("a", 5)));
        await _log.WhenAsync("the disk is full");
        var health = await new StoreHealthCheck(cluster.Store(1)).CheckHealthAsync(new());
        Assert.NotEqual(HealthStatus.Healthy, health.Status);
        await cluster.StopAsync(1);

        _faults.BeforeCommit = _ => { };
        _faults.BeforeCommand = state => state["a"] += 100;
        await cluster.StartAsync(1);
        var refusal = await Assert.ThrowsAsync<RaftException>(
            () => cluster.Group<Stock>(1).ReadAsync(state => state["a"]).AsTask());
        Assert.Contains("other results of \"add\"", refusal.Message, StringComparison.Ordinal);
        await cluster.StopAsync(1);

        _faults.BeforeCommand = _ => { };
        await cluster.StartAsync(1);
        Assert.Equal(5, await cluster.Group<Stock>(1).ReadAsync(state => state["a"], ReadConsistency.Local));
    }

    [Fact]
    public async Task The_changes_of_a_command_that_throws_are_never_committed()
    {
        await using var cluster = await StartClusterAsync(1);
        _faults.BeforeCommand = state => throw new FormatException($"half of it: {state["a"] += 100}");
        await Assert.ThrowsAsync<RaftException>(
            () => cluster.Group<Stock>(1).ProposeAsync(new Stock.Add("a", 5)).AsTask());
        await cluster.StopAsync(1);
        _faults.BeforeCommand = _ => { };
        await cluster.StartAsync(1);
        Assert.Equal(5, await cluster.Group<Stock>(1).ReadAsync(state => state["a"]));
    }

    [Fact]
    public async Task A_state_that_drops_its_records_stops_its_group()
    {
        _faults.DropsRecords = true;
        await using var store = await StartAsync(Declare);
        var stopped = await store.Group<Stock>().WatchAsync().FirstAsync(status => status.Failure is not null);
        Assert.Contains("Stock.ReadRecords does not return", stopped.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Commands_and_results_can_have_another_serializer()
    {
        var serializer = new Reversed();
        var commands = new CommandSet<Stock>(serializer).Command<Stock.Add>("add").Query<Stock.Get>("get");
        await using var store = await StartAsync(groups => groups.AddGroup(1, commands));
        var stock = store.Group<Stock>();
        Assert.Equal(12, await stock.ProposeAsync(new Stock.Add("a", 12), _id));
        Assert.Equal(12, await stock.ProposeAsync(new Stock.Add("a", 12), _id));
        var conflict = await Assert.ThrowsAsync<RaftException>(
            () => stock.ProposeAsync(new Stock.Add("a", 13), _id).AsTask());
        Assert.Equal(RaftErrorCode.IdConflict, conflict.Code);
        Assert.Equal("21", serializer.LastRead);
        Assert.Throws<InvalidOperationException>(() => new CommandSet<Counter>(serializer));
    }

    [Fact]
    public async Task A_retry_finds_the_ID_that_release_04_has_stored()
    {
        await using var cluster = await StartClusterAsync(1);
        var commands = new CommandSet<Stock>().Command<Stock.Add>("add");
        var add = new Stock.Add("a", 5);
        var raft = cluster.Store(1).Host.ReplicaOf(new(1))!;
        await cluster.Group<Stock>(1).ReadAsync(state => state["a"]);
        var bytes = commands.Encode(add);
        var hash = CommandHash.OthersOf(commands.Find(typeof(Stock.Add), "Command"), RequestFormat.JsonOf(bytes))[^1];
        var entry = RequestFormat.AddId(bytes.Span, _id, hash);
        var opened = await raft.ProposeAsync(RequestFormat.EncodeOpen(), CancellationToken.None);
        RequestFormat.Place(entry, new SessionPosition(RequestFormat.ReadOpened(opened.Result.Span), 1, 1));
        await raft.ProposeAsync(entry, CancellationToken.None);

        Assert.Equal(5, await cluster.Group<Stock>(1).ProposeAsync(add, _id));
        var other = cluster.Group<Stock>(1).ProposeAsync(add with { Number = 6 }, _id).AsTask();
        Assert.Equal(RaftErrorCode.IdConflict, (await Assert.ThrowsAsync<RaftException>(() => other)).Code);
    }

    [Fact]
    public async Task A_result_that_the_serializer_refuses_fails_only_its_call()
    {
        var commands = new CommandSet<Stock>(new Reversed { Refused = 13 }).Command<Stock.Add>("add");
        await using var store = await StartAsync(groups => groups.AddGroup(1, commands));
        var stock = store.Group<Stock>();
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => stock.ProposeAsync(new Stock.Add("a", 13)).AsTask());
        Assert.Contains("The request succeeded", failure.Message, StringComparison.Ordinal);
        Assert.Contains("System.Int64: no formatter", failure.Message, StringComparison.Ordinal);
        Assert.Equal(14, await stock.ProposeAsync(new Stock.Add("a", 1)));
    }

    [Fact]
    public async Task Commands_are_refused_while_only_some_stores_have_a_serializer()
    {
        var commands = new CommandSet<Stock>().Command<Stock.Add>("add");
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddGroup(1, commands));
        await cluster.Group<Stock>(1).ProposeAsync(new Stock.Add("a", 1));
        commands = new CommandSet<Stock>(new Reversed()).Command<Stock.Add>("add");
        foreach (var upgraded in cluster.Stores)
        {
            await cluster.StopAsync(upgraded);
            await cluster.StartAsync(upgraded);
            foreach (var store in cluster.Stores)
            {
                Assert.Equal(1, await cluster.Group<Stock>(store).ReadAsync(state => state["a"]));
            }

            foreach (var store in upgraded < 3 ? cluster.Stores : [])
            {
                var refusal = await Assert.ThrowsAsync<RaftException>(
                    () => cluster.Group<Stock>(store).ProposeAsync(new Stock.Add("a", 1)).AsTask());
                Assert.Equal(RaftErrorCode.UnknownCommand, refusal.Code);
            }
        }

        Assert.Equal(2, await cluster.Group<Stock>(3).ProposeAsync(new Stock.Add("a", 1)));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 64 * 1024)]
    public async Task Snapshots_are_taken_by_time_or_by_size(int seconds, long bytes)
    {
        var options = OptionsOf("store") with
        {
            SnapshotInterval = TimeSpan.FromSeconds(seconds),
            SnapshotLogBytes = bytes,
        };
        await using var store = await StartAsync(all => all.AddGroup<Counter>(1).Command<Counter.Add>("add"), options);
        var counter = store.Group<Counter>();
        await Task.WhenAll(Enumerable.Range(1, 1000).Select(n => counter.ProposeAsync(new Counter.Add(n)).AsTask()));
        await Poll.UntilAsync(() => Directory.Exists(Path.Combine(options.FullDataPath, "snapshots", "1")));
    }

    private static void Declare(SampanGroups groups) => groups.AddGroup<Stock>(1).Command<Stock.Add>("add");

    private SampanOptions OptionsOf(string name) => new()
    {
        DataPath = Path.Combine(_folder, name),
        ElectionTimeout = TimeSpan.FromMilliseconds(300),
        RequestTimeout = TimeSpan.FromMinutes(1),
    };

    private Task<SampanStore> StartAsync(Action<SampanGroups> declare, SampanOptions? options = null) =>
        SampanStore.StartAsync(options ?? OptionsOf("store"), groups => Declare(groups, declare));

    private Task<TestCluster> StartClusterAsync(int stores, Action<SampanOptions>? configure = null) =>
        TestCluster.StartAsync(stores, groups => Declare(groups, Declare), configure, new LoggerFactory([_log]));

    private void Declare(SampanGroups groups, Action<SampanGroups> declare)
    {
        groups.Services = _faults;
        declare(groups);
    }

    private sealed class Reversed : ICommandSerializer
    {
        public string? LastRead { get; private set; }

        public long? Refused { get; init; }

        public byte[] Serialize<T>(T value) => value is long number && number == Refused
            ? throw new FormatException("no formatter.")
            : [.. Enumerable.Reverse(JsonSerializer.SerializeToUtf8Bytes(value))];

        public T Deserialize<T>(ReadOnlyMemory<byte> bytes)
        {
            LastRead = typeof(T) == typeof(long) ? Encoding.UTF8.GetString(bytes.Span) : LastRead;
            return JsonSerializer.Deserialize<T>([.. Enumerable.Reverse(bytes.ToArray())])!;
        }
    }
}
