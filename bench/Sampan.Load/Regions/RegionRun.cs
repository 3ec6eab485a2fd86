using System.Globalization;
using Sampan.Io;
using Sampan.Load.Kit;

namespace Sampan.Load.Regions;

/// <summary>The settings of one run of the command, and what it has measured.</summary>
internal sealed class RegionRun(int runs, TimeSpan duration, int lostMebibytes, CancellationToken cancellation)
{
    private readonly List<(string Workload, Sample Sample)> _samples = [];
    private readonly List<string> _notes = [];

    /// <summary>How often a workload is measured.</summary>
    public int Runs => runs;

    /// <summary>How long a workload is measured each time.</summary>
    public TimeSpan Duration => duration;

    /// <summary>The size of the store that is lost.</summary>
    public int LostMebibytes => lostMebibytes;

    /// <summary>Ends the command.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; } = new BootTimeProvider();

    /// <summary>Returns the median.</summary>
    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>Completes after this time.</summary>
    public Task WaitAsync(TimeSpan time) => Task.Delay(time, Time, cancellation);

    /// <summary>Keeps one measurement of a workload, and shows it as progress.</summary>
    public void Add(string workload, Sample sample)
    {
        _samples.Add((workload, sample));
        Console.Error.WriteLine(RowOf(workload, [sample]));
    }

    /// <summary>Keeps a fact for which nothing is required.</summary>
    public void Note(FormattableString text)
    {
        _notes.Add($"- {text.ToString(CultureInfo.InvariantCulture)}");
        Console.Error.WriteLine(_notes[^1]);
    }

    /// <summary>Returns the median of a workload's measurements.</summary>
    public double Median(string workload, Func<Sample, double> figure) => Median(Of(workload).Select(figure));

    /// <summary>Returns the median of the ratios of two workloads that were measured alternately.</summary>
    public double Ratio(string workload, string other, Func<Sample, double> figure) =>
        Median(Of(workload).Zip(Of(other), (one, two) => figure(one) / figure(two)));

    /// <summary>Returns the number of failed requests of all workloads whose names begin so.</summary>
    public Figure Failures(string prefix) => new(
        $"{prefix}: failed requests",
        _samples.Where(one => one.Workload.StartsWith(prefix, StringComparison.Ordinal)).Sum(one => one.Sample.Failed),
        0,
        string.Empty);

    /// <summary>Returns a table with the medians of all workloads, and the notes.</summary>
    public string Describe() => string.Join(
        '\n',
        [
            "\n| Workload | Per second | p50, ms | p99, ms | p99.9, ms | CPU, µs | CPU of the callers, µs | Failed |",
            "|---|--:|--:|--:|--:|--:|--:|--:|",
            .. _samples.Select(one => one.Workload).Distinct(StringComparer.Ordinal)
                .Select(workload => RowOf(workload, Of(workload))),
            string.Empty,
            .. _notes,
        ]);

    private static string RowOf(string workload, Sample[] all) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {workload} | {Median(all.Select(one => one.Rate)):N0} | {Median(all.Select(one => one.P50)):F1} "
        + $"| {Median(all.Select(one => one.P99)):F1} | {Median(all.Select(one => one.P999)):F1} "
        + $"| {Median(all.Select(one => one.ServerCpu)):F0} | {Median(all.Select(one => one.LoadCpu)):F0} "
        + $"| {all.Sum(one => one.Failed)} |");

    private Sample[] Of(string workload) =>
    [
        .. _samples.Where(one => string.Equals(one.Workload, workload, StringComparison.Ordinal))
            .Select(one => one.Sample),
    ];
}
