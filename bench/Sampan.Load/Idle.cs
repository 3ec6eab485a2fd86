using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Sampan.Io;
using Sampan.TestSupport;

namespace Sampan.Load;

/// <summary>
/// Measures what many groups at rest cost in three embedded stores, each in its own process: the time until all have a
/// leader, processor time, memory, throughput, and the time until a killed store is replaced as leader everywhere.
/// </summary>
internal sealed class Idle : IDisposable
{
    private const int Stores = 3;
    private const int Callers = 64;
    private const int SpreadGroups = 100;
    private const int LoadSeconds = 4;
    private const double StartSecondsMax = 20;
    private const double CoresMax = 0.05;
    private const double ReplicaBytesMax = 20_000;
    private const double SpreadRatioMin = 0.8;

    // 1.5 election timeouts of an embedded store.
    private const double FailoverSecondsMax = 1.5;

    private static readonly TimeSpan _settling = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _resting = TimeSpan.FromSeconds(10);

    private readonly BootTimeProvider _time = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-load-").FullName;
    private readonly Process?[] _processes = new Process?[Stores];
    private readonly string _addresses;
    private readonly int _groups;
    private bool _isAboveBar;

    private Idle(int groups)
    {
        _groups = groups;
        _addresses = string.Join(',', Ports.Take(Stores).Select(port => $"127.0.0.1:{port}"));
    }

    /// <summary>The command, with the hidden one of its processes.</summary>
    public static Command[] Commands()
    {
        var groups = new Option<int>("--groups")
        {
            Description = "Number of groups.",
            DefaultValueFactory = _ => 10_000,
        };
        var measure = new Command("idle", "Measures many groups at rest in three stores. Fails above a limit.")
        {
            groups,
        };
        measure.SetAction(async (parsed, cancellation) =>
        {
            using var idle = new Idle(parsed.GetValue(groups));
            await idle.RunAsync(cancellation);
            return idle._isAboveBar ? 1 : 0;
        });
        var arguments = new Argument<string[]>("arguments") { Arity = ArgumentArity.OneOrMore };
        var store = new Command("idle-store") { arguments };
        store.Hidden = true;
        store.SetAction(async (parsed, cancellation) =>
        {
            var given = parsed.GetValue(arguments) ?? [];
            var (id, count) = (given[0], int.Parse(given[3], CultureInfo.InvariantCulture));
            await new IdleStore(ulong.Parse(id, CultureInfo.InvariantCulture), given[1].Split(','), given[2], count)
                .RunAsync(cancellation);
            return 0;
        });
        return [measure, store];
    }

    /// <summary>Ends all processes and deletes their data.</summary>
    public void Dispose()
    {
        KillAll();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        var begun = _time.GetTimestamp();
        StartAll();
        var empty = await CountMemoryAsync(cancellation);
        await AskAllAsync("create", cancellation);
        await AskAllAsync("led 0", cancellation);
        ReportStart("first start", begun);
        await MeasureRestAsync(cancellation);
        var used = await CountMemoryAsync(cancellation) - empty;
        Report("memory of a replica", (double)used / Stores / _groups, ReplicaBytesMax, "bytes");
        await AskAllAsync("led 0", cancellation);
        await MeasureLoadAsync(cancellation);

        KillAll();
        begun = _time.GetTimestamp();
        StartAll();
        await AskAllAsync("led 0", cancellation);
        ReportStart("restart", begun);
        await MeasureRestAsync(cancellation);

        begun = _time.GetTimestamp();
        Kill(Stores - 1);
        await AskAllAsync($"led {Stores}", cancellation);
        Report("a store is killed, until all groups have a leader", Seconds(begun), FailoverSecondsMax, "s");
    }

    private async Task MeasureRestAsync(CancellationToken cancellation)
    {
        await Task.Delay(_settling, _time, cancellation);
        var (cpu, begun) = (CpuSeconds(), _time.GetTimestamp());
        await Task.Delay(_resting, _time, cancellation);
        Report("processor time of all stores at rest", (CpuSeconds() - cpu) / Seconds(begun), CoresMax, "cores");
    }

    private async Task MeasureLoadAsync(CancellationToken cancellation)
    {
        var (one, many) = (0L, 0L);
        // The first run only compiles the code.
        for (var run = 0; run <= 2; run++)
        {
            var ofOne = await LoadAsync(1, cancellation);
            var ofMany = await LoadAsync(Math.Min(SpreadGroups, _groups), cancellation);
            (one, many) = run == 0 ? (0, 0) : (one + ofOne, many + ofMany);
        }

        var (rate, spreadRate) = (one / 2 / LoadSeconds, many / 2 / LoadSeconds);
        Print($"{Callers} callers: {rate:N0} commands/s in one group, {spreadRate:N0} in {SpreadGroups}");
        var ratio = (double)many / one;
        _isAboveBar |= ratio < SpreadRatioMin;
        Print($"ratio: {ratio:F2} (at least {SpreadRatioMin})");
    }

    private Task<long> LoadAsync(int groups, CancellationToken cancellation) =>
        SumAsync($"load {groups} {Callers / Stores + 1} {LoadSeconds}", cancellation);

    private void Report(string what, double value, double limit, string unit)
    {
        _isAboveBar |= value > limit;
        Print($"{what}: {value:N3} {unit} (at most {limit:N2})");
    }

    private static void Print(FormattableString text) =>
        Console.Out.WriteLine(text.ToString(CultureInfo.InvariantCulture));

    private void ReportStart(string what, long begun)
    {
        Report($"{what}, until all groups have a leader", Seconds(begun), StartSecondsMax, "s");
        Print($"  processor time until then: {CpuSeconds():N1} s");
    }

    private double Seconds(long begun) => _time.GetElapsedTime(begun).TotalSeconds;

    private double CpuSeconds()
    {
        var seconds = 0.0;
        foreach (var process in _processes.OfType<Process>())
        {
            process.Refresh();
            seconds += process.TotalProcessorTime.TotalSeconds;
        }

        return seconds;
    }

    private async Task<long> SumAsync(string request, CancellationToken cancellation) =>
        (await AskAllAsync(request, cancellation)).Sum();

    // One store after the other: a garbage collection in all of them could last longer than an election timeout.
    private async Task<long> CountMemoryAsync(CancellationToken cancellation)
    {
        var bytes = 0L;
        foreach (var process in _processes.OfType<Process>())
        {
            bytes += await AskAsync(process, "memory", cancellation);
        }

        return bytes;
    }

    private Task<long[]> AskAllAsync(string request, CancellationToken cancellation) =>
        Task.WhenAll(_processes.OfType<Process>().Select(process => AskAsync(process, request, cancellation)));

    private static async Task<long> AskAsync(Process process, string request, CancellationToken cancellation)
    {
        await process.StandardInput.WriteLineAsync(request.AsMemory(), cancellation);
        await process.StandardInput.FlushAsync(cancellation);
        var answer = await process.StandardOutput.ReadLineAsync(cancellation);
        return long.Parse(
            answer ?? throw new InvalidOperationException("a store has stopped"), CultureInfo.InvariantCulture);
    }

    private void StartAll()
    {
        for (var store = 0; store < Stores; store++)
        {
            var start = new ProcessStartInfo(Environment.ProcessPath ?? string.Empty)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            };
            // The load needs the server garbage collector, but most programs use the other one.
            start.Environment["DOTNET_gcServer"] = "0";
            string[] arguments =
            [
                "idle-store", $"{store + 1}", _addresses, Path.Combine(_folder, $"{store + 1}"), $"{_groups}",
            ];
            Array.ForEach(arguments, start.ArgumentList.Add);
            _processes[store] = Process.Start(start);
        }
    }

    private void KillAll()
    {
        for (var store = 0; store < Stores; store++)
        {
            Kill(store);
        }
    }

    private void Kill(int store)
    {
        if (_processes[store] is { } process)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
            _processes[store] = null;
        }
    }
}
