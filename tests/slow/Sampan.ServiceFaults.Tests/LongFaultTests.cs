using System.Diagnostics;
using System.Globalization;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.ServiceFaults.Tests;

/// <summary>
/// Purpose: locks and jobs keep their guarantees while their processes are killed and paused for minutes. The commands
/// of <c>bench/Sampan.Load</c> inject the faults and check the results, so that project must be built in Release.
/// </summary>
[Trait("Level", "Nightly"), Trait("Part", "faults")]
public sealed class LongFaultTests(ITestOutputHelper output)
{
    private const int LoadPorts = 400;

    private static int Minutes => Read("SAMPAN_MINUTES");

    [Fact]
    public Task Tokens_rise_and_a_lock_has_one_holder() => RunAsync("locks-faults", "--seconds", Minutes * 60);

    [Fact]
    public Task Each_due_time_of_a_job_fires_once() => RunAsync("jobs-faults", "--minutes", Minutes);

    private async Task RunAsync(string command, string durationOption, int duration)
    {
        var load = Path.Combine(RepositoryRoot.Path, "bench/Sampan.Load/bin/Release/net11.0/Sampan.Load");
        var seed = Read("SAMPAN_SEED");
        var start = new ProcessStartInfo(load,
        [
            command, durationOption, $"{duration}", "--seed", $"{seed}", "--program", TestedProgram.Path,
            "--port", $"{Ports.TakeConsecutive(LoadPorts)}",
        ]);

        // The members would take these variables for their own settings.
        start.Environment.Remove("SAMPAN_MINUTES");
        start.Environment.Remove("SAMPAN_SEED");
        var (code, report, error) = await ChildProcess.RunAsync(start);

        output.WriteLine(report);
        Assert.True(code == 0, $"{command} with the seed {seed} exited with code {code}:\n{report}{error}");
    }

    private static int Read(string variable) =>
        int.Parse(Environment.GetEnvironmentVariable(variable) ?? "1", CultureInfo.InvariantCulture);
}
