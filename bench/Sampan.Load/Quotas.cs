using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Io;
using Sampan.Load.Kit;

namespace Sampan.Load;

/// <summary>
/// Counts the permits that three processes get from a quota of 1,000 per second, while their load changes and the one
/// that divides the quota is killed.
/// </summary>
internal sealed class Quotas
{
    private const string Name = "bench";
    private const int PerSecond = 1_000;
    private const int Instances = 3;

    // The load of each instance rises and falls in this time. Together they always request 1,500 permits per second.
    private const double PeriodSeconds = 30;
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(2);

    // The instances have compiled their code and got their shares when they use most of the quota.
    private const int WarmPermits = 900;
    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _startTime = TimeSpan.FromSeconds(2);

    private readonly BootTimeProvider _time = new();

    // Guards _given: permits by the millisecond.
    private readonly Lock _gate = new();
    private readonly SortedDictionary<long, int> _given = [];

    /// <summary>Returns the command.</summary>
    public static Command Command()
    {
        var seconds = new Option<int>("--seconds")
        {
            Description = "How long permits are counted.",
            DefaultValueFactory = _ => 60,
        };
        var command = new Command(
            "quotas",
            "Counts the permits of three instances with a quota of 1,000 per second and changing load. After a third\n"
            + "of the time, the instance that divides the quota is killed, and another one is started.")
        {
            seconds,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var counts = await new Quotas().RunAsync(TimeSpan.FromSeconds(parsed.GetValue(seconds)), cancellation);
            await Console.Out.WriteLineAsync(Describe(counts), cancellation);
            return 0;
        });

        var endpoint = new Argument<string>("endpoint");
        var number = new Argument<int>("number");
        var instance = new Command("instance", "One of the instances.") { endpoint, number };
        instance.Hidden = true;
        instance.SetAction((parsed, cancellation) => new Quotas().RequestAsync(
            parsed.GetValue(endpoint) ?? string.Empty, parsed.GetValue(number), cancellation));
        command.Add(instance);
        return command;
    }

    /// <summary>Measures the average of a minute, and its highest second.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        var counts = await new Quotas().RunAsync(TimeSpan.FromMinutes(1), cancellation);
        await Console.Error.WriteLineAsync(Describe(counts), cancellation);
        return
        [
            new Figure("quota of 1,000/s, allocator killed: average", counts.Average(), 950, "/s") { IsMinimum = true },
            new Figure("the same: highest second", counts.Max(), 1_020, "/s"),
        ];
    }

    // Returns the permits of each second.
    private async Task<int[]> RunAsync(TimeSpan duration, CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(Programs.Sampan, members: 1);
        var endpoint = ServerCluster.EndpointOf(0);
        var processes = new List<Process>();
        try
        {
            await cluster.StartAsync(cancellation);
            using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [endpoint] });
            for (var number = 0; number < Instances; number++)
            {
                processes.Add(StartInstance(endpoint, number));
                await JoinAsync(processes[^1]);
            }

            do
            {
                await Task.Delay(_second, _time, cancellation);
            }
            while (Count(Milliseconds() - 1_000, seconds: 1)[0] < WarmPermits);

            var begin = Milliseconds();
            await Task.Delay(duration / 3, _time, cancellation);
            var killed = await FindAllocatorAsync(connection, processes, cancellation);

            // The next instance has the load of the killed one. Otherwise there would be too little for the quota.
            processes.Add(StartInstance(endpoint, killed));
            await Task.Delay(_startTime, _time, cancellation);
            processes[killed].Kill();
            await JoinAsync(processes[^1]);
            await Task.Delay((duration * 2 / 3) - _startTime, _time, cancellation);
            return Count(begin, (int)duration.TotalSeconds);
        }
        finally
        {
            foreach (var process in processes)
            {
                process.Kill();
                await process.WaitForExitAsync(CancellationToken.None);
                process.Dispose();
            }
        }
    }

    private static string Describe(int[] counts) => string.Create(
        CultureInfo.InvariantCulture,
        $"""
        permits in each second: {string.Join(' ', counts)}
        average {counts.Average():F0}, highest second {counts.Max()}, quota {PerSecond}
        """);

    private int[] Count(long begin, int seconds)
    {
        lock (_gate)
        {
            var counts = new int[seconds];
            foreach (var (at, permits) in _given)
            {
                if (at >= begin && at < begin + (seconds * 1_000L))
                {
                    counts[(at - begin) / 1_000] += permits;
                }
            }

            return counts;
        }
    }

    private long Milliseconds() => _time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMillisecond;

    private Process StartInstance(string endpoint, int number)
    {
        var start = new ProcessStartInfo(
            Environment.ProcessPath ?? throw new InvalidOperationException("the program has no path"),
            ["quotas", "instance", endpoint, number.ToString(CultureInfo.InvariantCulture)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        var process = Process.Start(start) ?? throw new InvalidOperationException("an instance did not start");
        process.OutputDataReceived += (_, line) => Count(line.Data);
        process.BeginOutputReadLine();
        return process;
    }

    // An instance waits for a line before it joins the quota.
    private static async Task JoinAsync(Process instance)
    {
        await instance.StandardInput.WriteLineAsync();
        await instance.StandardInput.FlushAsync();
    }

    private void Count(string? line)
    {
        // The last line of a killed process can be incomplete.
        if (line?.Split(' ') is [var at, var permits, "."])
        {
            var key = long.Parse(at, CultureInfo.InvariantCulture);
            lock (_gate)
            {
                _given[key] = _given.GetValueOrDefault(key) + int.Parse(permits, CultureInfo.InvariantCulture);
            }
        }
    }

    // The holder of a lock describes its process in the oldest key.
    private static async Task<int> FindAllocatorAsync(
        EtcdConnection connection, List<Process> processes, CancellationToken cancellation)
    {
        var keys = await connection.ReadAsync(
            EtcdRange.Prefix($"{connection.Root}/locks/quota:{Name}/"), cancellation);
        var holder = keys.All.Values.MinBy(key => key.CreateRevision)?.Text ?? string.Empty;
        return processes.FindIndex(process => holder.EndsWith(
            string.Create(CultureInfo.InvariantCulture, $":{process.Id}}}"), StringComparison.Ordinal));
    }

    private async Task<int> RequestAsync(string endpoint, int number, CancellationToken cancellation)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration[$"Quotas:{Name}:PerSecond"] = PerSecond.ToString(CultureInfo.InvariantCulture);
        builder.Services.AddEtcdClient(endpoint).AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
        using var host = builder.Build();
        await Console.In.ReadLineAsync(cancellation);
        await host.StartAsync(cancellation);
        var limiter = host.Services.GetRequiredKeyedService<QuotaRateLimiter>(Name);
        using var timer = new PeriodicTimer(_interval, _time);
        var (last, due) = (_time.GetTimestamp(), 0.0);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            var phase = (_time.GetElapsedTime(0).TotalSeconds / PeriodSeconds) + ((double)number / Instances);
            var rate = PerSecond * (0.5 + (0.45 * Math.Sin(2 * Math.PI * phase)));
            due += rate * _time.GetElapsedTime(last).TotalSeconds;
            last = _time.GetTimestamp();
            var given = 0;
            for (; due >= 1; due--)
            {
                given += limiter.AttemptAcquire().IsAcquired ? 1 : 0;
            }

            if (given > 0)
            {
                await Console.Out.WriteLineAsync(
                    string.Create(CultureInfo.InvariantCulture, $"{Milliseconds()} {given} ."),
                    cancellation);
            }
        }

        return 0;
    }
}
