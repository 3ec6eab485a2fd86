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
    /// one. It keeps its latest error and its latest success.
    /// </summary>
    public HistoryPage Add(IEnumerable<JobRun> added)
    {
        var runs = Runs.Concat(added).DistinctBy(run => (run.Id, run.Job, run.Outcome)).OrderBy(run => run.Started)
            .ToList();
        while (runs.GroupBy(run => run.Job, StringComparer.Ordinal).MaxBy(job => job.Count()) is { } most
            && (runs.Count > RunsMax || most.Count() > RunsOfJobMax))
        {
            var error = most.Count() > 2 ? most.LastOrDefault(run => run.Error is not null) : null;
            var success = most.Count() > 3 ? most.LastOrDefault(run => run.HasSucceeded) : null;
            runs.Remove(most.First(run => run != error && run != success));
        }

        return this with { Runs = runs };
    }

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, HistoryJson.Default.HistoryPage);
}
