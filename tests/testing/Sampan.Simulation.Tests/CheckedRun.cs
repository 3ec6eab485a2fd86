using Sampan.TestSupport;
using Xunit.Abstractions;

namespace Sampan.Simulation.Tests;

/// <summary>Runs one seed for a test.</summary>
internal static class CheckedRun
{
    /// <summary>Also fails if the history was too long to check. Each failure says how to repeat it.</summary>
    public static SimulationReport Of(SimulationOptions options, ITestOutputHelper? output = null)
    {
        SimulationReport? report = null;
        var exception = Record.Exception(() => report = ClusterSimulation.Run(options));
        if (exception is SimulationFailedException failure)
        {
            output?.WriteLine(failure.LastEvents);
            if (failure.HistoryPage.Length > 0)
            {
                var folder = Directory.CreateDirectory(Path.Combine(RepositoryRoot.Path, "artifacts"));
                var page = Path.Combine(folder.FullName, $"history-{options.Seed}.html");
                File.WriteAllText(page, failure.HistoryPage);
                output?.WriteLine($"what clients saw: {page}");
            }

            throw failure;
        }

        Assert.True(report is not null, $"{exception}\n{Replay.Describe(options)}");
        Assert.True(report.IsJudged, $"The history was too long to check.\n{Replay.Describe(options)}");
        return report;
    }
}
