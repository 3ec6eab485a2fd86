using System.Text;

namespace Sampan.Documents;

/// <summary>
/// Chooses the format of a release. Earlier versions read only format 1, so format 2 is used only where it is needed:
/// for large maps of tenants, which change with each sign-up.
/// </summary>
internal static class ReleaseFormats
{
    /// <summary>The setting of a map's document that keeps it readable for earlier versions.</summary>
    public const string Setting = "ShardReleases:Format";

    private const string MapPrefix = "shards-";

    // A move publishes two releases, which together stay below 10 KB.
    private const int SmallBytesMax = 4000;

    /// <summary>Whether a document is a shard map with a database for each tenant.</summary>
    public static bool IsTenantMap(string document, SortedDictionary<string, string?> values) =>
        document.StartsWith(MapPrefix, StringComparison.Ordinal)
        && $"Shards:{document[MapPrefix.Length..]}:" is var section && !values.ContainsKey(section + "Count")
        && values.Keys.Any(name => name.StartsWith(section, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether the next release of a map of tenants is stored with all its values.</summary>
    /// <exception cref="PublishException">It must be, and is too large.</exception>
    public static async Task<bool> IsCompleteAsync(
        DocumentReader reader, Release main, StoredRelease next, CancellationToken cancellation)
    {
        var wanted = next.Values?.TryGetValue(Setting, out var text) == true ? text : null;
        if (wanted is not (null or "1"))
        {
            throw new PublishException($"{Setting} is \"{PlainText.Name(wanted)}\"; it must be 1, or not be set.");
        }

        var sizeBytes = Encoding.UTF8.GetByteCount(next.ToJson());
        var fits = sizeBytes <= DocumentPublisher.SizeBytesMax;
        if (sizeBytes <= SmallBytesMax || (fits && next.Base == 0))
        {
            return true;
        }

        if (wanted is null && !fits && main.Changes is not null)
        {
            // An old instance that starts now reports that it cannot read the map. It must not stop all sign-ups.
            return false;
        }

        var reason = wanted is null
            ? await FindOldInstanceAsync(reader, cancellation).ConfigureAwait(false)
            : $"{Setting} is 1";
        return fits || reason is null ? reason is not null : throw new PublishException(
            $"The shard map is full: it has {sizeBytes} bytes, and the limit is {DocumentPublisher.SizeBytesMax} as "
            + $"long as {reason}.")
        {
            IsTooLarge = true,
        };
    }

    private static async Task<string?> FindOldInstanceAsync(DocumentReader reader, CancellationToken cancellation)
    {
        try
        {
            var instances = await reader.ReadInstancesAsync(cancellation).ConfigureAwait(false);
            return instances.FirstOrDefault(one => one.Record.FormatMax < StoredRelease.ChangesFormat) is { } old
                ? $"{PlainText.Name(old.Instance)} uses an earlier version of Sampan"
                : null;
        }
        catch (EtcdException exception) when (exception.IsAccessDenied)
        {
            return "this user may not read which versions the instances use";
        }
    }
}
