using System.Text.Json;

namespace Sampan.Earlier;

/// <summary>
/// Shows which applications can have jobs in the scheduler that all services shared up to version 0.4. The role of a
/// service does not allow these jobs, so the code that grants the role stores this summary, which the role may read.
/// </summary>
/// <param name="Classes">The classes of the stored jobs.</param>
/// <param name="Applications">The applications of the running instances.</param>
internal sealed record EarlierJobs(IReadOnlyList<string> Classes, IReadOnlyList<string> Applications)
{
    // Both lists must fit into one request, even if JSON escapes each character.
    private const int ListLengthMax = 100_000;

    /// <summary>Returns the key of the summary.</summary>
    public static string KeyIn(string root) => $"{root}/earlier-jobs";

    /// <summary>Returns the beginnings of the keys that <see cref="Summarize"/> needs.</summary>
    public static string[] PrefixesIn(string root)
    {
        var start = $"{root}/jobs/QuartzScheduler";
        return [$"{start}/jobs/", $"{start}/nodes/", $"{start}%history/"];
    }

    /// <summary>Returns the summary of the values of these keys; null if the scheduler has left no key.</summary>
    public static EarlierJobs? Summarize(IReadOnlyList<ReadOnlyMemory<byte>> values)
    {
        if (values.Count == 0)
        {
            return null;
        }

        var entries = values.Select(value => RecordReader.Parse(value.Span, EarlierJobsJson.Default.Entry).Record)
            .ToList();
        return new EarlierJobs(
            ListOf(entries.Select(entry => entry?.Type)), ListOf(entries.Select(entry => entry?.Application)));
    }

    /// <summary>Reads the scheduler, and returns its summary; null if it has left no key.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<EarlierJobs?> SummarizeAsync(EtcdConnection cluster, CancellationToken cancellation)
    {
        var values = new List<ReadOnlyMemory<byte>>();
        foreach (var prefix in PrefixesIn(cluster.Root))
        {
            var keys = await cluster.ReadAsync(EtcdRange.Prefix(prefix), cancellation).ConfigureAwait(false);
            values.AddRange(keys.All.Values.Select(key => key.Value));
        }

        return Summarize(values);
    }

    /// <summary>Returns the stored summary; null if it is missing or wrong.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<EarlierJobs?> ReadAsync(EtcdConnection cluster, CancellationToken cancellation)
    {
        var key = KeyIn(cluster.Root);
        var keys = await cluster.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false);
        return RecordReader.Read(keys.Find(key), EarlierJobsJson.Default.EarlierJobs);
    }

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, EarlierJobsJson.Default.EarlierJobs);

    private static List<string> ListOf(IEnumerable<string?> names)
    {
        var listed = new List<string>();
        var length = 0;
        foreach (var name in names.OfType<string>().Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            if (length + name.Length <= ListLengthMax)
            {
                listed.Add(name);
                length += name.Length;
            }
        }

        return listed;
    }

    /// <summary>The members of a job or a node that the summary lists.</summary>
    internal sealed record Entry(string? Type, string? Application);
}
