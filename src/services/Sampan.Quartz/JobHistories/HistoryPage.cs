using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Sampan.JobHistories;

/// <summary>
/// The runs of the jobs whose names have the same hash, oldest first. A scheduler has 256 pages, so its history needs
/// no cleaning, however many jobs come and go.
/// </summary>
internal sealed record HistoryPage(int Format, IReadOnlyList<JobRun> Runs)
{
    private const int CurrentFormat = 1, RunsOfJobMax = 10, RunsMax = 30;

    // For the traces and the inputs of all runs together.
    private const int DetailsLengthMax = 64 * 1024;

    /// <summary>A page without runs.</summary>
    public static HistoryPage Empty { get; } = new(CurrentFormat, []);

    /// <summary>Returns the number of the page for the group and name of a job.</summary>
    public static byte NumberOf(string job) => SHA256.HashData(Encoding.UTF8.GetBytes(job))[0];

    /// <summary>Reads a key. A missing or invalid page is empty.</summary>
    public static HistoryPage Read(EtcdKeyValue? key) => RecordReader.Read(
        key, HistoryJson.Default.HistoryPage, page => page.Format == CurrentFormat ? null : "its format is unknown")
        ?? Empty;

    /// <summary>
    /// Returns the page with more runs. The job with the most runs makes room, so a frequent job never displaces a rare
    /// one. It keeps its latest success, and the latest error of each trigger.
    /// </summary>
    public HistoryPage Add(IEnumerable<JobRun> added)
    {
        var runs = Runs.Concat(added).DistinctBy(run => (run.Id, run.Job, run.Outcome)).OrderBy(run => run.Started)
            .ToList();
        while (runs.GroupBy(run => run.Job, StringComparer.Ordinal).MaxBy(job => job.Count()) is { } most
            && (runs.Count > RunsMax || most.Count() > RunsOfJobMax))
        {
            runs.Remove(FindDispensable([.. most]));
        }

        // A trace is also in the application's log, but the input is nowhere else.
        Shorten(runs, run => run with { Trace = null });
        Shorten(runs, run => run with { Input = null });
        return this with { Runs = runs };
    }

    /// <summary>Returns the page with a changed run.</summary>
    public HistoryPage Replace(JobRun before, JobRun after) =>
        this with { Runs = [.. Runs.Select(run => run == before ? after : run)] };

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, HistoryJson.Default.HistoryPage);

    private static JobRun FindDispensable(JobRun[] ofJob)
    {
        var error = ofJob.Length > 2 ? ofJob.LastOrDefault(run => run.Error is not null) : null;
        var success = ofJob.Length > 3 ? ofJob.LastOrDefault(run => run.HasSucceeded) : null;
        var candidates = Array.FindAll(ofJob, run => run != error && run != success);

        // A trigger with an error also keeps its latest run. Otherwise the error would look like its last outcome.
        var telling = ofJob.GroupBy(run => run.Trigger, StringComparer.Ordinal)
            .Where(trigger => trigger.Any(run => run.Error is not null))
            .SelectMany(trigger => new[] { trigger.Last(run => run.Error is not null), trigger.Last() });
        return candidates.Except(telling).FirstOrDefault() ?? candidates[0];
    }

    // Shortens the oldest runs until the details fit.
    private static void Shorten(List<JobRun> runs, Func<JobRun, JobRun> shorten)
    {
        for (var i = 0; i < runs.Count && runs.Sum(LengthOf) > DetailsLengthMax; i++)
        {
            runs[i] = shorten(runs[i]);
        }

        static int LengthOf(JobRun run) =>
            (run.Trace?.Length ?? 0) + (run.Input is { } input ? input.Data.Length + input.Job.Length : 0);
    }
}
