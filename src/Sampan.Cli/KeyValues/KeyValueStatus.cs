namespace Sampan.Cli.KeyValues;

/// <summary>
/// Finds failures of the key-value store and the message queue for <c>sampan status</c>. It reads the metrics of a
/// member, because they need neither a user nor a majority.
/// </summary>
internal static class KeyValueStatus
{
    /// <summary>Returns the problem as a sentence; empty if there is none, or the server is etcd.</summary>
    public static async Task<string> ReadAsync(HttpClient member, CancellationToken cancellation)
    {
        try
        {
            return ProblemOf(await member.GetStringAsync(new Uri("/metrics", UriKind.Relative), cancellation)
                .ConfigureAwait(false));
        }
        catch (HttpRequestException)
        {
            // A proxy passes only gRPC.
            return string.Empty;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return string.Empty;
        }
    }

    /// <summary>Returns the problem that metrics in the format of Prometheus show; empty if there is none.</summary>
    public static string ProblemOf(string metrics)
    {
        var lines = metrics.Split('\n');
        var catalog = ValueOf("sampan_queue_catalog_has_leader");
        return catalog is "0"
            ? "The catalog of the message queue has no leader: consumer groups do not work."
            : ValueOf("sampan_placement_has_leader") is "0"
            ? "The key-value store has no placement leader: `sampan group placement status` lists the members to start."
            : ValueOf("sampan_regions_unavailable") is not (null or "0") and var count
            ? (catalog is null
                ? $"Keys of the key-value store are unavailable: {count} of its regions "
                : $"Keys or messages are unavailable: {count} of the regions ")
                + $"{(count is "1" ? "has" : "have")} no majority. See `sampan region list`."
            : ValueOf("sampan_writes_refused{reason=\"regions_disk\"}") is "1"
            ? "Less than 5 % of the disk is free, so the key-value store only accepts deletions."
                + (catalog is null ? string.Empty : " The message queue refuses messages.")
            : string.Empty;

        // Only digits are accepted, because the value is printed.
        string? ValueOf(string name) => lines.Where(line => line.StartsWith($"{name} ", StringComparison.Ordinal))
            .Select(line => line[(name.Length + 1)..]).FirstOrDefault(value => value.All(char.IsAsciiDigit));
    }
}
