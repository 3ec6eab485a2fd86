using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Sampan.Hosts;
using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>An instance of an application with a real <see cref="SampanStore"/>, on a simulated computer.</summary>
internal sealed class Instance(World world, ulong id)
{
    public const ulong FirstTenant = 100;

    private static readonly TimeSpan _callLimit = TimeSpan.FromMinutes(2);

    // A killed store is never disposed.
    private Action? _endMetrics;

    public ulong Id => id;

    public Computer Computer { get; } = new(world, id);

    /// <summary>The settings of its key-value store; null if it has none.</summary>
    public PlacementOptions? Placement { get; init; }

    /// <summary>The time between two comparisons of the replicas of its regions.</summary>
    public TimeSpan ComparisonInterval { get; init; } = TimeSpan.FromHours(1);

    public IJournals Journals { get; init; } = IJournals.InMemory;

    /// <summary>Gives states on disk the simulated file system.</summary>
    public IServiceProvider Services => new FileServices(Computer.Files);

    /// <summary>The store, after its start has returned.</summary>
    public SampanStore? Running { get; private set; }

    /// <summary>Begins the start of a version that declares the groups from 1 to <paramref name="version"/>.</summary>
    public void Start(SampanOptions options, ulong version)
    {
        var groups = new SampanGroups { Services = Services };
        Journals.Declare(groups, version);
        if (Placement is { } placement)
        {
            var keys = Computer.Keys;
            groups.AddKeyValues(own =>
            {
                (own.FindProblem, own.OpenStorage, own.ReadUsage) =
                    (keys.FindProblem, keys.OpenStorage, keys.ReadUsage);
                own.Placement = placement;
                own.ComparisonInterval = ComparisonInterval;
            });
        }

        Start(options, groups);
    }

    public void Start(SampanOptions options, SampanGroups groups)
    {
        world.Note($"  start {id}, with founders [{string.Join(' ', options.Founders)}]");
        options = options with { Certificates = SampanCertificates.None };
        var store = new SampanStore(options, groups, Computer.Launch(), new LoggerFactory([Computer]));
        _endMetrics = store.EndMetrics;
        _ = StartAsync(store, Computer.OpenAsync(() => store.Open()));
    }

    /// <summary>Stops the process in an orderly way, kills it, or cuts its power.</summary>
    public void Stop(bool? isOrderly = null, bool? losesPower = null)
    {
        if (Running is { } store && (isOrderly ?? world.Random.Chance(1, 3)))
        {
            Assert.Null(Call(_ => store.HandOverAsync()) ?? Call(_ => store.EndJobsAsync()));
            Computer.Join(store.Stop);
        }

        Kill(losesPower);
    }

    public void Kill(bool? losesPower = null)
    {
        if (_endMetrics is not null)
        {
            world.Note($"  stop {id}");
            Computer.Kill(losesPower ?? world.Random.Chance(1, 2));
            _endMetrics();
            _endMetrics = null;
            Running = null;
        }
    }

    /// <summary>Runs a call of the application until it ends or its process dies. Returns why it has failed.</summary>
    public string? Call(Func<SampanStore, Task> call)
    {
        if (Running is not { } store)
        {
            return $"store {id} does not run";
        }

        var task = CallAsync();
        Assert.True(world.RunUntil(() => task.IsCompleted || Running != store, _callLimit), $"Store {id} hangs.");
        return !task.IsCompleted ? $"store {id} has died" : task.Exception?.InnerException switch
        {
            null when !task.IsCanceled => null,
            RaftException refusal => $"store {id} answers: {refusal.Message}",
            var other => throw new InvalidOperationException($"A call of store {id} has thrown.", other),
        };

        async Task CallAsync() => await call(store);
    }

    /// <summary>Returns what the health check or the comparison of replicas reports; null if all is well.</summary>
    public string? FindProblem()
    {
        HealthCheckResult health = default;
        return Call(async store => health = await new StoreHealthCheck(store).CheckHealthAsync(new()))
            ?? (health.Status == HealthStatus.Healthy
                ? Running?.Guards.Problems.FirstOrDefault().Text
                : $"store {id} is {health.Status}: {health.Description}");
    }

    /// <summary>Returns why the health check does not report <c>Healthy</c>; null if it does.</summary>
    public string? FindUnreadiness() =>
        FindProblem() is { } problem && problem.StartsWith("store", StringComparison.Ordinal) ? problem : null;

    private async Task StartAsync(SampanStore store, Task opened)
    {
        var process = Computer.Process!;
        await opened;
        if (await Record.ExceptionAsync(() => store.StartAsync(CancellationToken.None)) is { } failure)
        {
            world.Fail($"Store {id} cannot start: {failure.Message}");
        }

        Running = process.IsAlive ? store : Running;
    }

    private sealed class FileServices(Io.IFileSystem files) : IServiceProvider
    {
        public object GetService(Type serviceType) => files;
    }
}
