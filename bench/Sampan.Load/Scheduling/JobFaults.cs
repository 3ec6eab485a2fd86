using System.CommandLine;
using System.Globalization;
using Sampan.Base;
using Sampan.Io;

namespace Sampan.Load.Scheduling;

/// <summary>Kills and pauses instances with scheduled jobs and steps their clocks, and checks what has fired.</summary>
internal sealed class JobFaults
{
    /// <summary>The name of the command.</summary>
    public const string Name = "jobs-faults";

    private const int Nodes = 3;
    private const int ViolationsMax = 20;

    private static readonly TimeSpan _calm = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan _completionMax = TimeSpan.FromMinutes(5);

    private readonly BootTimeProvider _time = new();
    private readonly FaultPlan _plan;
    private readonly Prng _prng;
    private readonly SortedDictionary<string, int> _faults = new(StringComparer.Ordinal);

    private JobFaults(int triggers, ulong seed) => (_plan, _prng) = (new FaultPlan(triggers), new Prng(seed));

    /// <summary>Returns the command.</summary>
    public static Command Command()
    {
        var minutes = new Option<int>("--minutes") { Description = "Duration.", DefaultValueFactory = _ => 30 };
        var triggers = new Option<int>("--triggers")
        {
            Description = "Number of triggers, each due once a minute.",
            DefaultValueFactory = _ => 10_000,
        };
        var seed = new Option<int>("--seed") { Description = "Selects other faults.", DefaultValueFactory = _ => 1 };
        var command = new Command(
            Name,
            "Kills and pauses three instances with scheduled jobs and steps their clocks, on three members of Sampan.\n"
            + "Exits with 1 if a due time fired twice without recovery, or did not fire without a reason.")
        {
            minutes, triggers, seed,
        };
        command.SetAction((parsed, cancellation) => new JobFaults(
            parsed.GetValue(triggers), (ulong)parsed.GetValue(seed)).RunAsync(
                TimeSpan.FromMinutes(parsed.GetValue(minutes)), cancellation));
        command.Add(FaultyNode.Command());
        return command;
    }

    private async Task<int> RunAsync(TimeSpan duration, CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(Programs.Sampan);
        await cluster.StartAsync(cancellation);
        string[] addresses = [.. ServerCluster.Endpoints.Select(endpoint => endpoint.ToString())];
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [.. addresses] });
        var prefix = $"{connection.Root}/jobs/{SchedulerHost.Name}/";
        var history = new FiringHistory(prefix, _plan);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var follow = FollowAsync(connection, EtcdRange.Prefix(prefix), history, end.Token);
        await ScheduleAsync(addresses[0], cancellation);
        FaultyNode[] nodes = [.. addresses.Select(address => new FaultyNode(address, history.AddRun))];
        bool isComplete;
        DateTimeOffset last;
        try
        {
            var begin = _time.GetTimestamp();
            while (_time.GetElapsedTime(begin) < duration)
            {
                await Task.Delay(_calm, _time, cancellation);
                RestartEnded(nodes);
                await FailAsync(nodes[_prng.NextBelow(Nodes)], cancellation);
            }

            RestartEnded(nodes);
            foreach (var node in nodes)
            {
                await node.StepAsync(TimeSpan.Zero);
            }

            last = _time.GetUtcNow();
            isComplete = await WaitAsync(history, last, cancellation);
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
            await end.CancelAsync();
            await follow.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await ReportAsync(history, last, isComplete);
    }

    private async Task ScheduleAsync(string address, CancellationToken cancellation)
    {
        using var host = SchedulerHost.Create(address);
        var scheduler = await SchedulerHost.GetAsync(host, cancellation);
        var begin = DateTimeOffset.FromUnixTimeSeconds(_time.GetUtcNow().ToUnixTimeSeconds()) + _plan.Interval;
        await _plan.ScheduleAsync(scheduler, begin, cancellation);
        await scheduler.Shutdown(cancellationToken: cancellation);
    }

    private async Task FollowAsync(
        EtcdConnection connection, EtcdRange range, FiringHistory history, CancellationToken cancellation)
    {
        var cache = new KeyRangeCache(connection, range);
        await using (cache)
        {
            while (true)
            {
                var update = await cache.ReadNextAsync(cancellation);
                history.Apply(update, _time.GetUtcNow());
            }
        }
    }

    // Pauses are shorter and longer than the session. With a step above 5 seconds, an instance starts no jobs.
    private async Task FailAsync(FaultyNode node, CancellationToken cancellation)
    {
        string name;
        switch (_prng.NextBelow(4))
        {
            case 0:
                name = "killed";
                node.Restart();
                break;
            case 1:
                name = "paused";
                await node.PauseAsync(TimeSpan.FromSeconds(1 + _prng.NextBelow(14)), _time, cancellation);
                break;
            case 2:
                name = "clock stepped by up to 4 s";
                await node.StepAsync(TimeSpan.FromMilliseconds(_prng.NextBelow(8_000) - 4_000));
                break;
            default:
                name = "clock stepped by 30 s for 5 s";
                await node.StepAsync(TimeSpan.FromSeconds(_prng.NextBelow(2) == 0 ? 30 : -30));
                await Task.Delay(TimeSpan.FromSeconds(5), _time, cancellation);
                await node.StepAsync(TimeSpan.Zero);
                break;
        }

        Count(name);
    }

    private void RestartEnded(FaultyNode[] nodes)
    {
        foreach (var node in nodes.Where(node => node.HasEnded))
        {
            Count("did not reach the cluster");
            node.Restart();
        }
    }

    private void Count(string fault) => _faults[fault] = _faults.GetValueOrDefault(fault) + 1;

    private async Task<bool> WaitAsync(FiringHistory history, DateTimeOffset last, CancellationToken cancellation)
    {
        var begin = _time.GetTimestamp();
        while (!history.IsComplete(Nodes, last))
        {
            if (_time.GetElapsedTime(begin) > _completionMax)
            {
                return false;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(10), _time, cancellation);
        }

        return true;
    }

    private async Task<int> ReportAsync(FiringHistory history, DateTimeOffset last, bool isComplete)
    {
        var (violations, summary) = history.Check(last);
        string[] lines =
        [
            string.Join(", ", _faults.Select(fault => string.Create(
                CultureInfo.InvariantCulture, $"{fault.Key}: {fault.Value}"))),
            summary,
            .. isComplete
                ? Array.Empty<string>()
                : [$"VIOLATION: not all due jobs had run {_completionMax} after the last fault"],
            .. violations.Take(ViolationsMax).Select(violation => $"VIOLATION: {violation}"),
            $"{violations.Count} violations",
        ];
        await Console.Out.WriteLineAsync(string.Join('\n', lines));
        return isComplete && violations.Count == 0 ? 0 : 1;
    }
}
