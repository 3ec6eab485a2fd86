using Sampan.Secrets;

namespace Sampan.Documents;

/// <summary>Reads a document, its releases and the instances that use it.</summary>
internal sealed class DocumentReader(EtcdConnection connection, string document, ReleaseCache? releases = null)
{
    private readonly ConfigurationKeys _keys = new(connection.Root);

    /// <summary>The keys of the releases.</summary>
    public ReleaseStore Releases { get; } = new(connection, document, releases ?? new());

    /// <summary>
    /// Returns the state and its revision. A document that does not exist has the release 0 and the revision 0.
    /// </summary>
    public async Task<(DocumentState State, long Revision)> ReadStateAsync(CancellationToken cancellation)
    {
        var key = _keys.Current(document);
        var found = (await connection.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false)).Find(key);
        return found is null
            ? (new DocumentState(), 0)
            : (RecordReader.Require(found, DocumentJson.Readable.DocumentState), found.ModRevision);
    }

    /// <summary>Returns a release. Release 0 is empty.</summary>
    /// <exception cref="PublishException">It does not exist.</exception>
    public async Task<Release> ReadReleaseAsync(int number, CancellationToken cancellation)
    {
        if (number == 0)
        {
            return new Release();
        }

        return await Releases.FindAsync(number, cancellation).ConfigureAwait(false)
            ?? throw new PublishException(
                $"{document} has no release {number}.", $"`sampan config history {document}` shows its releases.");
    }

    /// <summary>Returns the releases, the newest first, without old changes that are kept only for readers.</summary>
    public async Task<IReadOnlyList<(int Number, StoredRelease Release)>> ReadHistoryAsync(
        CancellationToken cancellation)
    {
        var found = await Releases.ListAsync(sinceRevision: 0, hasValues: true, cancellation).ConfigureAwait(false);
        var history = new List<(int Number, StoredRelease Release)>();
        foreach (var (number, key) in found.OrderByDescending(release => release.Key))
        {
            if (RecordReader.Read(key, DocumentJson.Readable.StoredRelease, one => one.FindProblem(number)) is { } read
                && (read.Changes is null || history.Count < DocumentPublisher.ReleasesMax))
            {
                history.Add((number, read));
            }
        }

        return history;
    }

    /// <summary>Returns the readers of the document's secrets, by name.</summary>
    public async Task<IReadOnlyList<SecretReader>> ReadReadersAsync(CancellationToken cancellation)
    {
        var prefix = _keys.Readers(document);
        var found = await connection.ReadAsync(EtcdRange.Prefix(prefix), cancellation).ConfigureAwait(false);
        return
        [
            .. found.All.Values.OrderBy(record => record.Key, StringComparer.Ordinal)
                .Select(record => SecretReader.Read(record, prefix)).OfType<SecretReader>(),
        ];
    }

    /// <summary>Returns the running instances that use the document, by name.</summary>
    public async Task<IReadOnlyList<InstanceReleases>> ReadInstancesAsync(CancellationToken cancellation)
    {
        var records = await connection.ReadAsync(EtcdRange.Prefix(_keys.Applied()), cancellation).ConfigureAwait(false);
        return
        [
            .. records.All.Values.OrderBy(record => record.Key, StringComparer.Ordinal)
                .Select(StatusOf).OfType<InstanceReleases>(),
        ];
    }

    /// <summary>
    /// Waits until each running instance uses a release or has rejected it. At the limit, returns what is known.
    /// </summary>
    public Task<IReadOnlyList<InstanceReleases>> WaitForAsync(
        int release, CancellationToken limit, CancellationToken cancellation) =>
        WaitForAsync(one => one.Uses(document, release) || one.Rejects(document, release), limit, cancellation);

    /// <summary>Waits until each running instance meets a condition. At the limit, returns what is known.</summary>
    public async Task<IReadOnlyList<InstanceReleases>> WaitForAsync(
        Func<InstanceReleases, bool> isDone, CancellationToken limit, CancellationToken cancellation)
    {
        // Each record is read once, because a thousand instances can change theirs at the same time.
        var instances = new SortedDictionary<string, InstanceReleases>(StringComparer.Ordinal);
        var missing = new HashSet<string>(StringComparer.Ordinal);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit, cancellation);
        var cache = new KeyRangeCache(connection, EtcdRange.Prefix(_keys.Applied()));
        await using var closing = cache.ConfigureAwait(false);
        try
        {
            do
            {
                var update = await cache.ReadNextAsync(either.Token).ConfigureAwait(false);
                foreach (var change in update.Changes)
                {
                    instances.Remove(change.Key);
                    missing.Remove(change.Key);
                    if (change.Now is { } record && StatusOf(record) is { } instance)
                    {
                        instances.Add(change.Key, instance);
                        if (!isDone(instance))
                        {
                            missing.Add(change.Key);
                        }
                    }
                }
            }
            while (missing.Count > 0);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The other instances may be paused or may not reach the cluster.
        }

        return [.. instances.Values];
    }

    // Returns null if the instance does not use the document, or if its record is wrong.
    private InstanceReleases? StatusOf(EtcdKeyValue record)
    {
        var name = record.Key[_keys.Applied().Length..].Split('/', 2);
        var read = RecordReader.Read(record, DocumentJson.Readable.ReleasesInUse);
        return read?.Releases.ContainsKey(document) == true ? new InstanceReleases(name[0], name[^1], read) : null;
    }
}
