using System.Globalization;

namespace Sampan.Documents;

/// <summary>Reads the keys of a document's releases, and combines releases that have only changes.</summary>
internal sealed class ReleaseStore(EtcdConnection connection, string document, ReleaseCache cache)
{
    // A reader that is further behind reads all releases that it needs in pages.
    private const int SingleReadsMax = 16;

    private readonly ConfigurationKeys _keys = new(connection.Root);

    /// <summary>Returns a release with all its values; null if it, or a release that it needs, is deleted.</summary>
    public async Task<Release?> FindAsync(int number, CancellationToken cancellation)
    {
        if (await ReadKeyAsync(number, cancellation).ConfigureAwait(false) is not { } newest)
        {
            return null;
        }

        var release = Parse(newest, number);
        var (key, stored, first) = (newest, release, release.Changes?.First ?? number);
        var (later, known) = (new Stack<ReleaseChanges>(), new Dictionary<int, EtcdKeyValue>());
        IDictionary<string, string?>? start;
        while ((start = cache.Find(key) ?? stored.Values) is null && stored.Changes is { } changes)
        {
            later.Push(changes);
            if (changes.Previous < first)
            {
                break;
            }

            if (later.Count == SingleReadsMax
                && await ReadKeyAsync(first, cancellation).ConfigureAwait(false) is { } oldest)
            {
                known = await ListAsync(oldest.CreateRevision, hasValues: true, cancellation).ConfigureAwait(false);
            }

            key = known.GetValueOrDefault(changes.Previous)
                ?? await ReadKeyAsync(changes.Previous, cancellation).ConfigureAwait(false);
            if (key is null)
            {
                return null;
            }

            stored = Parse(key, changes.Previous);
        }

        var values = SettingNames.Sort(start) ?? SettingNames.Sort([]);
        foreach (var changes in later)
        {
            changes.ApplyTo(values);
        }

        cache.Keep(newest, values);
        return new Release
        {
            Base = release.Base,
            IsBaseRejected = release.BaseRejected == true,
            Changes = release.Changes,
            Shape = release.Shape,
            Values = values,
        };
    }

    /// <summary>Returns who has published a release; null if it is deleted or wrong.</summary>
    public async Task<ReleaseTitle?> FindTitleAsync(int number, CancellationToken cancellation) => RecordReader.Read(
        await ReadKeyAsync(number, cancellation).ConfigureAwait(false), DocumentJson.Readable.ReleaseTitle);

    /// <summary>Returns the releases that neither this release nor a later one needs, the oldest first.</summary>
    public async Task<IEnumerable<int>> ListUnneededAsync(int kept, CancellationToken cancellation)
    {
        var key = await ReadKeyAsync(kept, cancellation).ConfigureAwait(false);
        var first = RecordReader.Read(key, DocumentJson.Readable.StoredRelease)?.Changes?.First ?? kept;
        var all = await ListAsync(sinceRevision: 0, hasValues: false, cancellation).ConfigureAwait(false);
        return all.Keys.Where(number => number < first).Order();
    }

    /// <summary>Returns the keys that were created since a revision, by the numbers of their releases.</summary>
    public async Task<Dictionary<int, EtcdKeyValue>> ListAsync(
        long sinceRevision, bool hasValues, CancellationToken cancellation)
    {
        var range = EtcdRange.Prefix(_keys.Releases(document));
        var keys = await connection.ReadSinceAsync(range, sinceRevision, hasValues, cancellation).ConfigureAwait(false);
        var found = new Dictionary<int, EtcdKeyValue>();
        foreach (var key in keys.All.Values)
        {
            if (int.TryParse(key.Key.AsSpan(range.Text.Length), CultureInfo.InvariantCulture, out var number)
                && string.Equals(key.Key, _keys.Release(document, number), StringComparison.Ordinal))
            {
                found[number] = key;
            }
            else
            {
                RecordReader.Skip(key, "its name does not end with the number of a release");
            }
        }

        return found;
    }

    private static StoredRelease Parse(EtcdKeyValue key, int number) =>
        RecordReader.Require(key, DocumentJson.Readable.StoredRelease, release => release.FindProblem(number));

    private async Task<EtcdKeyValue?> ReadKeyAsync(int number, CancellationToken cancellation)
    {
        var key = _keys.Release(document, number);
        return (await connection.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false)).Find(key);
    }
}
