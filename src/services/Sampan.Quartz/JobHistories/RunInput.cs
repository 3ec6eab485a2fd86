using System.Text;
using Quartz;
using Sampan.JobStorage;

namespace Sampan.JobHistories;

/// <summary>What a failed run needs to be repeated after its trigger has changed or is gone.</summary>
/// <param name="Data">The data of its trigger, in Quartz's JSON.</param>
/// <param name="Job">The document of its job.</param>
internal sealed record RunInput(string Data, string Job)
{
    private const int SizeBytesMax = 16 * 1024;

    /// <summary>Returns the input of a run; null if it is too large for the history, or cannot be stored.</summary>
    public static RunInput? Of(JobDataMap data, StoredJob job, QuartzJson json)
    {
        try
        {
            var text = json.Write(data, "The data of the run");
            return text.Length + job.Value.Length <= SizeBytesMax
                ? new(Encoding.UTF8.GetString(text), Encoding.UTF8.GetString(job.Value.Span))
                : null;
        }
        catch (JobPersistenceException)
        {
            // The job has put an object into its trigger's data. The run is recorded, and cannot be repeated.
            return null;
        }
    }
}
