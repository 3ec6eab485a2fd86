using System.Diagnostics;
using System.Globalization;
using Sampan.Io;
using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>Measures what 10,000 sagas cost that wait because a service is down.</summary>
internal static class WaitingSagas
{
    private const int Count = 10_000;
    private const string AlarmFile = "SAMPAN_ALARM_FILE";

    // From then on, each saga calls the service once a minute.
    private static readonly TimeSpan _rest = TimeSpan.FromSeconds(75);
    private static readonly TimeSpan _minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(100);
    private static readonly BootTimeProvider _time = new();

    /// <summary>Processor time, memory, messages, the list, and the takeover after a kill.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        var alarmFile = Path.GetTempFileName();
        try
        {
            using var cluster = await StartAsync(alarmFile, cancellation);
            return await MeasureAsync(cluster, cancellation);
        }
        finally
        {
            File.Delete(alarmFile);
        }
    }

    private static async Task<IReadOnlyList<Figure>> MeasureAsync(
        SagaCluster cluster, CancellationToken cancellation)
    {
        var memory = cluster.Program.PrivateBytes;
        var begun = _time.GetTimestamp();
        var first = cluster.Program.ProcessorTime;
        var storing = SagaCluster.AskAsync(cluster.Program, SagaProgram.Store(Count), cancellation);
        await Task.Delay(_minute, _time, cancellation);
        var messages = int.Parse(
            await SagaCluster.AskAsync(cluster.Services, StepServices.CountMessages, cancellation) ?? string.Empty,
            CultureInfo.InvariantCulture);
        await Console.Error.WriteLineAsync(
            $"processor time in the first minute: {cluster.Program.ProcessorTime - first}",
            cancellation);
        await storing;
        await Console.Error.WriteLineAsync($"stored after {_time.GetElapsedTime(begun)}", cancellation);
        await Task.Delay(_rest, _time, cancellation);
        var before = cluster.Program.ProcessorTime;
        await Task.Delay(_minute, _time, cancellation);
        var used = (cluster.Program.ProcessorTime - before) / _minute;
        memory = cluster.Program.PrivateBytes - memory;
        var lists = new List<double>();
        for (var run = 0; run < 5; run++)
        {
            lists.Add(await ListAsync(cancellation));
        }

        return
        [
            new Figure("10,000 waiting sagas: cores of the program", used, 0.1, string.Empty),
            new Figure("their memory in the program", memory / 1e6, 100, "MB"),
            new Figure("messages in the first minute", messages, 2, string.Empty),
            new Figure("`sampan sagas`, median of 5", lists.Order().ElementAt(2), 1, "s"),
            new Figure(
                "all continue on another instance after a kill, TTL 15 s",
                await TakeOverAsync(cluster, cancellation), 30, "s"),
        ];
    }

    // The members send alarms to the services.
    private static async Task<SagaCluster> StartAsync(string file, CancellationToken cancellation)
    {
        await File.WriteAllTextAsync(
            file, $$"""{ "bench": { "type": "webhook", "url": "{{StepServices.AlarmUrl}}" } }""", cancellation);
        Environment.SetEnvironmentVariable(AlarmFile, file);
        try
        {
            return await SagaCluster.StartAsync(cancellation);
        }
        finally
        {
            Environment.SetEnvironmentVariable(AlarmFile, null);
        }
    }

    private static async Task<double> ListAsync(CancellationToken cancellation)
    {
        var begun = _time.GetTimestamp();
        using var list = Process.Start(new ProcessStartInfo(
            Programs.Sampan, ["sagas", "--endpoints", ServerCluster.Endpoints[0].ToString()])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        }) ?? throw new InvalidOperationException($"{Programs.Sampan} did not start");
        var text = await list.StandardOutput.ReadToEndAsync(cancellation);
        await list.WaitForExitAsync(cancellation);
        return list.ExitCode == 0
            ? _time.GetElapsedTime(begun).TotalSeconds
            : throw new InvalidOperationException($"`sampan sagas` failed: {text}");
    }

    private static async Task<double> TakeOverAsync(SagaCluster cluster, CancellationToken cancellation)
    {
        using var other = await SagaCluster.StartProgramAsync(1, cancellation);
        var begun = _time.GetTimestamp();
        cluster.Program.Kill();
        while (await SagaCluster.AskAsync(other, SagaProgram.Open, cancellation)
            is not { } open || int.Parse(open, CultureInfo.InvariantCulture) < Count)
        {
            await Task.Delay(_interval, _time, cancellation);
        }

        return _time.GetElapsedTime(begun).TotalSeconds;
    }
}
