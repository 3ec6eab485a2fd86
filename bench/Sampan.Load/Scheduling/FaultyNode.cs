using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Sampan.Io;

namespace Sampan.Load.Scheduling;

/// <summary>An instance that is killed, paused, or gets another time.</summary>
internal sealed class FaultyNode : IDisposable
{
    private const string Name = "instance";
    private const int Stop = 19, Continue = 18;

    private readonly string _address;
    private readonly Action<string> _report;
    private Process _process;

    /// <summary>Starts the instance.</summary>
    /// <param name="address">The address of the cluster.</param>
    /// <param name="report">Called for each line that a job writes.</param>
    public FaultyNode(string address, Action<string> report)
    {
        (_address, _report) = (address, report);
        _process = Start();
    }

    /// <summary>The hidden command with which this program runs again as an instance.</summary>
    public static Command Command()
    {
        var address = new Argument<string>("address");
        var command = new Command(Name, "One of the instances.") { address };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(address) ?? string.Empty, cancellation));
        return command;
    }

    /// <summary>
    /// Whether the instance has ended by itself. It does so if it cannot reach the cluster when it starts.
    /// </summary>
    public bool HasEnded => _process.HasExited;

    /// <summary>Ends the instance with SIGKILL and starts another one.</summary>
    public void Restart()
    {
        Kill();
        _process = Start();
    }

    /// <summary>Pauses the instance for some time.</summary>
    public async Task PauseAsync(TimeSpan duration, TimeProvider time, CancellationToken cancellation)
    {
        await SignalAsync(Stop, cancellation);
        await Task.Delay(duration, time, cancellation);
        await SignalAsync(Continue, cancellation);
    }

    /// <summary>Sets how far the clock of the instance is ahead.</summary>
    public async Task StepAsync(TimeSpan step)
    {
        await _process.StandardInput.WriteLineAsync(((long)step.TotalMilliseconds).ToString(
            CultureInfo.InvariantCulture));
        await _process.StandardInput.FlushAsync();
    }

    /// <summary>Ends the instance. All lines that it has written are reported before this returns.</summary>
    public void Dispose() => Kill();

    // Each line of the input is a new step of the clock in milliseconds.
    private static async Task<int> RunAsync(string address, CancellationToken cancellation)
    {
        var time = new SteppedTime(new BootTimeProvider());
        using var host = SchedulerHost.Create(
            address, time: time, options: store => store.MisfireThreshold = FaultPlan.MisfireThreshold);
        await (await SchedulerHost.GetAsync(host, cancellation)).Start(cancellation);
        while (await Console.In.ReadLineAsync(cancellation) is { } line)
        {
            time.Step(TimeSpan.FromMilliseconds(long.Parse(line, CultureInfo.InvariantCulture)));
        }

        return 0;
    }

    private Process Start()
    {
        var start = new ProcessStartInfo(
            Environment.ProcessPath ?? throw new InvalidOperationException("the program has no path"),
            [JobFaults.Name, Name, _address])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        var process = Process.Start(start) ?? throw new InvalidOperationException("an instance did not start");
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is { } text)
            {
                _report(text);
            }
        };
        process.BeginOutputReadLine();
        return process;
    }

    private void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private async Task SignalAsync(int signal, CancellationToken cancellation)
    {
        using var kill = Process.Start(
            "kill", [$"-{signal.ToString(CultureInfo.InvariantCulture)}", $"{_process.Id}"]);
        await kill.WaitForExitAsync(cancellation);
    }
}
