using Sampan.Documents;

namespace Sampan.Sharding.Administration;

/// <summary>The configuration document of a shard map.</summary>
internal sealed class MapDocument(ClusterAccess cluster, string name, ReleaseCache? releases = null)
{
    // Commands for other shards change the same document. Of those that do so at the same time, one succeeds.
    private const int AttemptsMax = 200;

    private readonly ReleaseCache _releases = releases ?? new();

    /// <summary>The name of the map.</summary>
    public string Name => name;

    /// <summary>The cluster that stores the document.</summary>
    public ClusterAccess Cluster => cluster;

    /// <summary>The name with the root of its keys, which differs between the environments of a cluster.</summary>
    public string Path => $"{cluster.Connection.Root}/{name}";

    /// <summary>Reads the releases and the instances.</summary>
    public DocumentReader Reader => new(cluster.Connection, ShardMap.DocumentOf(name), _releases);

    /// <summary>The names of all maps. It skips wrong records with a warning.</summary>
    public static async Task<string[]> ListAsync(EtcdConnection connection, CancellationToken cancellation)
    {
        const string End = "/current";
        var prefix = new ConfigurationKeys(connection.Root).Documents() + ShardMap.DocumentOf(string.Empty);
        var keys = await connection.ReadAsync(EtcdRange.Prefix(prefix), cancellation).ConfigureAwait(false);
        var names = new List<string>();
        foreach (var key in keys.All.Values.Where(key => key.Key.EndsWith(End, StringComparison.Ordinal)))
        {
            var map = key.Key[prefix.Length..^End.Length];
            if (!ShardMapReader.IsName(map))
            {
                RecordReader.Skip(key, "its name does not contain a valid shard map name");
            }
            else if (RecordReader.Read(key, DocumentJson.Readable.DocumentState) is not null)
            {
                names.Add(map);
            }
        }

        return [.. names.Order(StringComparer.Ordinal)];
    }

    /// <summary>The values of the main release; none if the map does not exist.</summary>
    public async Task<SortedDictionary<string, string?>> ReadValuesAsync(CancellationToken cancellation)
    {
        var (state, _) = await Reader.ReadStateAsync(cancellation).ConfigureAwait(false);
        return (await Reader.ReadReleaseAsync(state.Release, cancellation).ConfigureAwait(false)).Values;
    }

    /// <summary>Reads the map, which must exist.</summary>
    public async Task<ShardMap> ReadAsync(CancellationToken cancellation) =>
        await ReadValuesAsync(cancellation).ConfigureAwait(false) is { Count: > 0 } values
            ? Parse(values)
            : throw new ShardsException(
                $"There is no shard map {name}. `sampan shards list` shows all, and `sampan shards create` makes one.");

    /// <summary>Checks values as programs do.</summary>
    public ShardMap Parse(IEnumerable<KeyValuePair<string, string?>> values)
    {
        try
        {
            return ShardMapReader.Read(name, values);
        }
        catch (FormatException exception)
        {
            throw new ShardsException(exception.Message);
        }
    }

    /// <summary>The full name of a setting of the map.</summary>
    public string Setting(string path) => $"{ShardMap.SectionOf(name)}:{path}";

    /// <summary>Publishes the servers of a shard. Returns the main release afterwards.</summary>
    public Task<int> PlaceAsync(string shard, string servers, string note, CancellationToken cancellation) =>
        PublishAsync([new(Setting($"Places:{shard}"), servers)], note, cancellation);

    /// <summary>Publishes changed values. Returns the main release afterwards.</summary>
    public Task<int> PublishAsync(
        IReadOnlyList<KeyValuePair<string, string?>> changes, string note, CancellationToken cancellation) =>
        ChangeAsync(values => changes.ToList().ForEach(one => values[one.Key] = one.Value), note, cancellation);

    /// <summary>
    /// Changes the newest release atomically. The function runs again after a conflict, and can then see its own
    /// change. Returns the main release afterwards.
    /// </summary>
    public async Task<int> ChangeAsync(
        Action<SortedDictionary<string, string?>> change, string note, CancellationToken cancellation)
    {
        var publisher = new DocumentPublisher(
            cluster.Connection, ShardMap.DocumentOf(name), cluster.Author, cluster.Time, _releases);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await publisher.PublishAsync(Change, rollout: null, note, cancellation).ConfigureAwait(false)
                    ?? (await Reader.ReadStateAsync(cancellation).ConfigureAwait(false)).State.Release;
            }
            catch (PublishException exception) when (attempt < AttemptsMax && !exception.IsTooLarge)
            {
                // The next attempt changes the newest release.
            }
            catch (PublishException exception)
            {
                throw new ShardsException(exception.Message, exception);
            }
            catch (EtcdException exception)
            {
                throw new ShardsException($"The map cannot be changed: {exception.Message.TrimEnd('.')}.", exception);
            }
        }

        void Change(SortedDictionary<string, string?> values)
        {
            change(values);
            Parse(values);
        }
    }

    /// <summary>Like <see cref="ChangeAsync"/>, and also returns the last result of the function.</summary>
    public async Task<(int Release, T Result)> ChangeAndGetAsync<T>(
        Func<SortedDictionary<string, string?>, T> change, string note, CancellationToken cancellation)
    {
        T[] last = [];
        var release = await ChangeAsync(values => last = [change(values)], note, cancellation).ConfigureAwait(false);
        return (release, last[0]);
    }

    /// <summary>Waits until all programs use a release. Returns those that do not at the timeout.</summary>
    /// <exception cref="ShardsException">A program has rejected it, as when PgBouncer cannot be paused.</exception>
    public async Task<string[]> WaitForAsync(int release, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeout, cluster.Time);
        var document = ShardMap.DocumentOf(name);

        // While tenants sign up, an instance can skip this release and report a later one.
        var instances = await Reader.WaitForAsync(
            one => one.Record.Releases[document] >= release
                || one.Record.Rejected.GetValueOrDefault(document)?.Release >= release,
            limit.Token,
            cancellation).ConfigureAwait(false);
        var late = instances.Where(one => one.Record.Releases[document] < release).ToList();
        return late.Find(one => one.Record.Rejected.GetValueOrDefault(document)?.Release >= release) is { } refusing
            ? throw new ShardsException(
                $"{refusing.Instance} cannot use release {release} of {document}: "
                + refusing.Record.Rejected[document].Reason)
            : [.. late.Select(one => one.Instance)];
    }
}
