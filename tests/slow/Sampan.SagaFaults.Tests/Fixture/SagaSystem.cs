using System.Globalization;
using System.Net.Http.Json;
using Microsoft.EntityFrameworkCore;
using Sampan.SagaFaults.Tests.Programs;
using Sampan.TestClusters;
using Sampan.TestSupport.Processes;

namespace Sampan.SagaFaults.Tests.Fixture;

/// <summary>
/// All processes of a program with sagas: three members of a cluster, two instances, and three banks whose databases
/// are in one PostgreSQL server.
/// </summary>
internal sealed class SagaSystem : IAsyncDisposable
{
    /// <summary>The beginning of the keys of alarms.</summary>
    public const string AlarmKeys = "/sampan/alarms/";

    private static readonly string[] _names = ["a", "b", "c"];

    // Even a slow machine needs less time, unless a process hangs.
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMinutes(4);

    private readonly string _folder = Directory.CreateTempSubdirectory("saga-faults-").FullName;
    private readonly PostgresServer _postgres = new(port: null, isDurable: false);
    private readonly HttpClient _http = new();
    private readonly MemberCluster _cluster;
    private readonly EtcdConnection _connection;

    private SagaSystem(TimeSpan sessionTtl)
    {
        _cluster = new MemberCluster([.. _names.Select(name => Path.Combine(_folder, name))]);
        string[] endpoints = [.. _cluster.Members.Select(member => member.Endpoint.ToString())];
        _connection = new EtcdConnection(new EtcdClientOptions { Endpoints = endpoints });
        Alarms = new ClusterAlarms(_connection);
        Sagas = new StoredSagas(_cluster, "transfer");
        Banks = [.. _names.Select(name => new ServiceProcess("bank", DatabaseOf(name)))];
        Calls = new BankCalls(bank => Banks[Array.IndexOf(_names, bank)].Address);
        Settings =
        [
            .. endpoints.Select((address, i) => $"--SampanServices:Endpoints:{i}={address}"),
            string.Create(CultureInfo.InvariantCulture, $"--SampanServices:SessionTtl={sessionTtl}"),
            "--SampanServices:DrainTime=0s",
        ];
    }

    /// <summary>The members of the cluster.</summary>
    public MemberCluster Cluster => _cluster;

    /// <summary>Reads and changes the alarms.</summary>
    public ClusterAlarms Alarms { get; }

    /// <summary>Reads the sagas.</summary>
    public StoredSagas Sagas { get; }

    /// <summary>The calls of the sagas.</summary>
    public BankCalls Calls { get; }

    /// <summary>Receives the messages about alarms.</summary>
    public DingTalk Messages { get; } = new();

    /// <summary>The banks a, b and c.</summary>
    public IReadOnlyList<ServiceProcess> Banks { get; }

    /// <summary>The two instances of the program with the sagas.</summary>
    public IReadOnlyList<ServiceProcess> Instances { get; private set; } = [];

    private string[] Settings { get; }

    /// <summary>Starts all processes.</summary>
    /// <param name="sessionTtl">How long the cluster keeps the session of an instance that does not answer.</param>
    public static async Task<SagaSystem> StartAsync(TimeSpan sessionTtl)
    {
        var system = new SagaSystem(sessionTtl);
        await system.StartAsync();
        return system;
    }

    /// <summary>Starts a saga, and returns when the instance has answered.</summary>
    public async Task StartAsync(ServiceProcess instance, Transfer transfer, CancellationToken cancellation = default)
    {
        using var answer = await _http.PostAsJsonAsync(instance.Address, transfer, cancellation);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync(cancellation));
    }

    /// <summary>Waits until keys of the cluster fulfil a condition, and returns them.</summary>
    public async Task<EtcdKeys> UntilAsync(string prefix, Func<EtcdKeys, bool> condition)
    {
        EtcdKeys? keys = null;
        await WaitAsync(async cancellation =>
        {
            await using var cache = new KeyRangeCache(_connection, EtcdRange.Prefix(prefix));
            while (keys is null || !condition(keys))
            {
                keys = (await cache.ReadNextAsync(cancellation)).Keys;
            }
        });
        return keys ?? throw new InvalidOperationException("no keys were read");
    }

    /// <summary>Waits for something, but fails as soon as a process ends that the test has not ended.</summary>
    public async Task WaitAsync(Func<CancellationToken, Task> wait)
    {
        using var limit = new CancellationTokenSource(_timeLimit, TimeProvider.System);
        var waiting = wait(limit.Token);
        var first = await Task.WhenAny(
        [
            .. Banks.Concat(Instances).Where(process => process.IsRunning)
                .Select(process => process.WhileRunningAsync(waiting)),
            .. _cluster.Members.Where(member => member.IsRunning).Select(member => member.WhileRunningAsync(waiting)),
        ]);
        if (first.IsCanceled)
        {
            var said = string.Join("\n---\n", Instances.Concat(Banks).Select(process => process.Output));
            Assert.Fail($"Waited for {_timeLimit}. The instances and the banks said:\n{said}");
        }

        await first;
    }

    /// <summary>Kills all processes, also those of the databases, and starts them again.</summary>
    public async Task RestartAsync()
    {
        foreach (var process in Instances.Concat(Banks))
        {
            process.Kill();
        }

        _cluster.Members.ForEach(member => member.Kill());
        _postgres.Restart();
        _cluster.Members.ForEach(member => member.Start());
        await Task.WhenAll(Banks.Concat(Instances).Select(process => process.StartAsync()));
    }

    /// <summary>Returns the balance of a bank, and the steps that took effect there, in their order.</summary>
    public async Task<(long Balance, ILookup<string, string> Steps)> ReadBankAsync(int bank)
    {
        await using var context = ContextOf(_names[bank]);
        var changes = await context.Changes.OrderBy(change => change.Id).ToListAsync();
        return ((await context.Accounts.SingleAsync()).Balance, changes.ToLookup(one => one.Saga, one => one.Step));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Calls.DisposeAsync();
        await Messages.DisposeAsync();
        foreach (var process in Instances.Concat(Banks))
        {
            process.Dispose();
        }

        Sagas.Dispose();
        _connection.Dispose();
        _cluster.Dispose();
        _http.Dispose();
        _postgres.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartAsync()
    {
        await Messages.StartAsync();
        await Calls.StartAsync();
        var receivers = Path.Combine(_folder, "receivers.json");
        await File.WriteAllTextAsync(
            receivers, $$"""{ "operators": { "type": "dingtalk", "url": "{{Messages.Address}}" } }""");
        foreach (var member in _cluster.Members)
        {
            member.Program = [TestedProgram.Path, "server", "--alarm-file", receivers];
            member.Start();
        }

        foreach (var name in _names)
        {
            await using var context = ContextOf(name);
            await context.Database.EnsureCreatedAsync();
        }

        Instances =
        [
            .. Enumerable.Range(0, 2).Select(i => new ServiceProcess(
            [
                "transfers", Calls.Address, .. Settings, $"--SampanServices:LastGoodFile={_folder}/last-{i}.json",
            ])),
        ];
        await Task.WhenAll(Banks.Concat(Instances).Select(process => process.StartAsync()));
    }

    private string DatabaseOf(string bank) => $"{_postgres.ConnectionString};Database=bank_{bank}";

    // A restart of the databases would break connections in a pool.
    private BankContext ContextOf(string bank) =>
        new(new DbContextOptionsBuilder<BankContext>().UseNpgsql($"{DatabaseOf(bank)};Pooling=false").Options);
}
