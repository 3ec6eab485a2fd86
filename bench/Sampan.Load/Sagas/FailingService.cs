using System.Globalization;
using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>
/// Measures how many sagas nine services execute while the tenth fails, as a share of those while it works. 50 sagas a
/// second call the tenth.
/// </summary>
internal static class FailingService
{
    private const int Runs = 3;
    private const int CallerCount = 63;

    // The service works and fails alternately, because the speed of the machine varies.
    private const int Failures = 4;

    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(4);

    /// <summary>The median for a service that answers 500, and for one that does not answer.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        var (failing, hanging) = (new List<double>(), new List<double>());
        for (var run = 0; run < Runs; run++)
        {
            failing.Add(await MeasureAsync(StepServices.Fail, cancellation));
            hanging.Add(await MeasureAsync(StepServices.Hang, cancellation));
        }

        return
        [
            FigureOf("one service of ten answers 500", failing),
            FigureOf("one service of ten does not answer", hanging),
        ];
    }

    private static Figure FigureOf(string name, List<double> shares) =>
        new($"{name}: sagas with the others", 100 * shares.Order().ElementAt(Runs / 2), 90, "%") { IsMinimum = true };

    private static async Task<double> MeasureAsync(string failure, CancellationToken cancellation)
    {
        using var cluster = await SagaCluster.StartAsync(cancellation);
        await SagaCluster.AskAsync(cluster.Program, SagaProgram.Begin(), cancellation);
        await RunAsync(_warmUp);
        var (working, failing) = (0.0, 0.0);
        for (var i = 0; i < Failures; i++)
        {
            working += (await RunAsync(_duration)).Rate / Failures;
            await SagaCluster.AskAsync(cluster.Services, failure, cancellation);
            failing += (await RunAsync(_duration)).Rate / Failures;
            await SagaCluster.AskAsync(cluster.Services, StepServices.Work, cancellation);
        }

        await Console.Error.WriteLineAsync(
            string.Create(
            CultureInfo.InvariantCulture, $"{failure}: {working:F0}/s, during failures {failing:F0}/s"),
            cancellation);
        return failing / working;

        async Task<Callers> RunAsync(TimeSpan duration) => Callers.Parse(await SagaCluster.AskAsync(
            cluster.Program, SagaProgram.Run(StepServices.Count - 1, CallerCount, duration), cancellation));
    }
}
