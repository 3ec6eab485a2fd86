using System.Diagnostics;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Regions;

/// <summary>Three members of <c>sampan server</c> on this machine, and a client of their key-value store.</summary>
internal sealed class RegionCluster : IDisposable
{
    /// <summary>The number of members.</summary>
    public const int Members = 3;

    private const int KafkaPorts = 200;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan _waitMax = TimeSpan.FromMinutes(15);

    private readonly RegionRun _run;
    private readonly ServerCluster _servers;
    private readonly SampanClient _client = Connect();
    private readonly RemoteGroup<PlacementState> _placement;

    private RegionCluster(RegionRun run, long memoryBytes, bool hasQueue)
    {
        _run = run;
        _servers = new ServerCluster(Programs.Sampan)
        {
            Configure = (member, start) =>
            {
                Array.ForEach<string>(
                    hasQueue ? ["--listen-kafka-address", KafkaAddressOf(member)] : [], start.ArgumentList.Add);
                if (memoryBytes > 0)
                {
                    start.Environment["DOTNET_GCHeapHardLimit"] = $"{memoryBytes:X}";
                }
            },
        };
        _placement = _client.Group(RegionNumber.Placement.Value, PlacementCommands.CreateSet());
        Store = _client.KeyValues();
    }

    /// <summary>The client.</summary>
    public KeyValueStore Store { get; }

    /// <summary>The placement group.</summary>
    public RemoteGroup<PlacementState> Placement => _placement;

    /// <summary>The most memory that one of the running members has had.</summary>
    public long PeakBytes => _servers.Processes.Running.Max(process => process.PeakWorkingSet64);

    /// <summary>The most memory that one of the running members has now.</summary>
    public long ResidentBytes => _servers.Processes.Running.Max(process => process.WorkingSet64);

    /// <summary>Returns the size of a member's files, or of those in one of its folders.</summary>
    public long MeasureFiles(int member, string folder = "", string pattern = "*") =>
        new DirectoryInfo(Path.Combine(_servers.Processes.DataPath, $"m{member}", folder))
            is { Exists: true } found
            ? found.EnumerateFiles(pattern, SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0)
            : 0;

    /// <summary>Returns another client.</summary>
    public static SampanClient Connect() =>
        new(new SampanClientOptions { Addresses = [.. Enumerable.Range(0, Members).Select(AddressOf)] });

    /// <summary>Returns the address of a member for clients.</summary>
    public static string AddressOf(int member) => ServerCluster.UrlOf(member);

    /// <summary>Returns the address of a member for Kafka clients.</summary>
    public static string KafkaAddressOf(int member) => new Uri(AddressOf(KafkaPorts + member)).Authority;

    /// <summary>Starts members with a port for Kafka clients, and waits until each answers.</summary>
    public static async Task<RegionCluster> StartWithQueueAsync(RegionRun run)
    {
        var cluster = new RegionCluster(run, memoryBytes: 0, hasQueue: true);
        try
        {
            await cluster._servers.StartAsync(run.Cancellation);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Starts a cluster, and waits until the placement group knows all members and the first region.</summary>
    /// <param name="run">The run.</param>
    /// <param name="isPaused">Whether regions change only on request.</param>
    /// <param name="memoryBytes">The memory that each member may use; 0 for all.</param>
    /// <param name="topic">A topic to create; null for a cluster without a queue.</param>
    public static async Task<RegionCluster> StartAsync(
        RegionRun run, bool isPaused, long memoryBytes = 0, string? topic = null)
    {
        var cluster = new RegionCluster(run, memoryBytes, hasQueue: topic is not null);
        try
        {
            await cluster._servers.StartAsync(run.Cancellation);
            await cluster.WaitAsync(async () => (await cluster.ReadStoresAsync()).Count == Members
                && (await cluster.ReadRegionsAsync()).Count > 0);
            await cluster.WaitAsync(async () => topic is null
                || (await cluster.Store.WriteAsync(KeyWrite.Send(topic, key: null, "first"))).Succeeded);
            var until = isPaused ? run.Time.GetUtcNow().AddDays(1) : default(DateTimeOffset?);
            await cluster._placement.ProposeAsync(new PauseDecisions(until), run.Cancellation);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Starts a member with the data that it has.</summary>
    public void Start(int member, bool isJoining) => _servers.Start(member, isJoining);

    /// <summary>Waits until a member answers a linearizable read of etcd's keys.</summary>
    public Task AwaitAnswerAsync(int member) => _servers.AwaitAnswerAsync(member, _run.Cancellation);

    /// <summary>Kills a member.</summary>
    public void Kill(int member) => _servers.Processes.Kill(member);

    /// <summary>Replaces a killed member by one without data, as an administrator does.</summary>
    public async Task ReplaceAsync(int member)
    {
        Directory.Delete(Path.Combine(_servers.Processes.DataPath, $"m{member}"), recursive: true);
        await WaitAsync(async () =>
        {
            string[] arguments = ["member", "replace", $"m{member}", "--endpoints", AddressOf((member + 1) % Members)];
            var start = new ProcessStartInfo(Programs.Sampan, arguments);
            return (await ChildProcess.RunAsync(start, cancellation: _run.Cancellation)).Code == 0;
        });
        Start(member, isJoining: true);
    }

    /// <summary>Waits until there is a member besides these, and each region has three members as voters.</summary>
    public Task AwaitRepairAsync(IReadOnlyList<ulong> before) => WaitAsync(async () =>
    {
        var stores = await ReadStoresAsync();
        var regions = await _placement.ReadAsync(new ListRegions(), _run.Cancellation);
        return stores.Except(before).Any() && regions.Select(region => region.Report).OfType<ReportedRegion>()
            .Where(region => region.HasContents).All(region => region.Voters.Intersect(stores).Count() == Members);
    });

    /// <summary>Reads a backup, and returns its size.</summary>
    public ValueTask<long> BackUpAsync() => _client.Group(0).ReadBackupAsync(_run.Cancellation)
        .Select(part => (long)part.Length).SumAsync(_run.Cancellation);

    /// <summary>Returns the CPU time that the running members have used.</summary>
    public double ReadCpuSeconds() => _servers.CpuSeconds;

    /// <summary>Measures callers that repeat an operation until a task completes.</summary>
    public Task<Sample> MeasureAsync(int callers, Func<int, Prng, ValueTask> operate, Task end) =>
        Sample.MeasureAsync(_run.Time, ReadCpuSeconds, callers, operate, end);

    /// <summary>Returns the members that were not removed.</summary>
    public async Task<IReadOnlyList<ulong>> ReadStoresAsync() =>
    [
        .. (await _placement.ReadAsync(new ListStores(), _run.Cancellation))
            .Where(store => !store.IsRemoved).Select(store => store.Report.Store),
    ];

    /// <summary>Returns the regions that have keys.</summary>
    public async Task<IReadOnlyList<ReportedRegion>> ReadRegionsAsync() =>
    [
        .. (await _placement.ReadAsync(new ListRegions(), _run.Cancellation))
            .Select(region => region.Report).OfType<ReportedRegion>().Where(region => region.Keys is not null),
    ];

    /// <summary>Waits until no region was split for longer than the members take to report their sizes.</summary>
    public Task SettleAsync()
    {
        var changed = _run.Time.GetTimestamp();
        return WaitAsync(async () =>
        {
            var regions = await _placement.ReadAsync(new ListRegions(), _run.Cancellation);
            changed = regions.Any(region => region.Goal?.Kind == GoalKind.Split) ? _run.Time.GetTimestamp() : changed;
            return _run.Time.GetElapsedTime(changed) > TimeSpan.FromSeconds(12);
        });
    }

    /// <summary>Waits until a member answers a linearizable read of each region: it has applied all entries.</summary>
    public async Task CatchUpAsync(int member, IReadOnlyList<ReportedRegion> regions)
    {
        using var client = new SampanClient(AddressOf(member));
        foreach (var region in regions)
        {
            byte[] key = [.. region.Keys?.Start ?? [], 0];
            await WaitAsync(async () =>
            {
                await client.KeyValues().GetAsync(key, cancellation: _run.Cancellation);
                return true;
            });
        }
    }

    /// <summary>Shows the latest decisions as progress.</summary>
    public async Task ShowDecisionsAsync()
    {
        var all = await _placement.ReadAsync(new ListDecisions(0, 200), _run.Cancellation);
        foreach (var one in all.Reverse())
        {
            var seconds = (one.EndTime - one.Time)?.TotalSeconds;
            await Console.Error.WriteLineAsync(FormattableString.Invariant(
                $"{one.Time:T}, {seconds:F1} s: region {one.Region}: {one.Text}; {one.Reason} {one.Failure}"));
        }
    }

    /// <summary>Makes a region begin at each of these sorted keys.</summary>
    public async Task SplitAsync(byte[][] starts)
    {
        if (starts.Length > 0)
        {
            // Both parts of a region can be split at the same time.
            var middle = starts.Length / 2;
            await ChangeAsync(starts[middle], Goal.OfSplit(0, starts[middle]));
            await Task.WhenAll(SplitAsync(starts[..middle]), SplitAsync(starts[(middle + 1)..]));
        }
    }

    /// <summary>Distributes the leaders of the regions with these keys over some members.</summary>
    public async Task LeadAsync(byte[][] keys, int members)
    {
        var stores = await ReadStoresAsync();
        await Task.WhenAll(keys.Select((key, i) => ChangeAsync(key, Goal.OfLeader(stores[i % members]))));
    }

    /// <summary>Gives the region with a key a goal, and waits until it is reached.</summary>
    public async Task ChangeAsync(byte[] key, Goal goal)
    {
        var (region, number) = (0UL, 0UL);
        await WaitAsync(async () =>
        {
            var regions = await ReadRegionsAsync();
            if (regions.FirstOrDefault(one => one.Keys?.Range.Contains(key) == true) is not { } found)
            {
                return false;
            }

            region = found.Region;
            number = await _placement.ProposeAsync(Decide.For(found, goal, "a benchmark"), _run.Cancellation);
            return true;
        });
        await WaitAsync(async () =>
        {
            var all = await _placement.ReadAsync(new ListDecisions(region), _run.Cancellation);
            var decision = all.Single(one => one.Number == number);
            return decision.Failure is { } failure
                ? throw new InvalidOperationException($"region {region}: {failure}")
                : decision.EndTime is not null;
        });
    }

    /// <summary>Repeats a question until the answer is true. Fails if a member has ended by itself.</summary>
    public async Task WaitAsync(Func<Task<bool>> isReached)
    {
        var reason = "the cluster did not reach the expected state";
        for (var begin = _run.Time.GetTimestamp(); _run.Time.GetElapsedTime(begin) < _waitMax;)
        {
            _ = ReadCpuSeconds();
            try
            {
                if (await isReached())
                {
                    return;
                }
            }
            catch (Exception failure) when (failure is RaftException or CommandException)
            {
                // A member starts, or a region was not reported yet.
                reason = failure.Message;
            }

            await _run.WaitAsync(_interval);
        }

        throw new TimeoutException(reason);
    }

    /// <summary>Stops all members and deletes their data.</summary>
    public void Dispose()
    {
        _client.Dispose();
        _servers.Dispose();
    }
}
