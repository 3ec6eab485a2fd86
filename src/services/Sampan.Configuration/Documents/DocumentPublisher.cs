using System.Text;
using System.Text.Json;
using Sampan.Secrets;

namespace Sampan.Documents;

/// <summary>
/// Changes a document. Each change is one transaction, which requires that the document is as the administrator saw it.
/// </summary>
internal sealed class DocumentPublisher(
    EtcdConnection connection, string document, string author, TimeProvider time, ReleaseCache? releases = null)
{
    /// <summary>The largest release. Servers accept requests of 1.5 MiB by default.</summary>
    public const int SizeBytesMax = 1 << 20;

    /// <summary>The number of releases that are stored.</summary>
    public const int ReleasesMax = 100;

    // The end of a sweep frees many releases at once, and each deletion is stored too.
    private const int DeletionsMax = 4;

    // A move publishes two releases of its map, which together stay below 10 KB.
    private const int SmallMapBytesMax = 4000;
    private const string MapPrefix = "shards-";

    private readonly ConfigurationKeys _keys = new(connection.Root);
    private readonly DocumentReader _reader = new(connection, document, releases);

    /// <summary>The revision of the state that the administrator has seen; null to change the present state.</summary>
    public long? SeenRevision { get; init; }

    /// <summary>
    /// Publishes a release with the changed values of the main one. With a rollout, only its instances use the release.
    /// Returns its number, or null if nothing differs from the main release.
    /// </summary>
    public async Task<int?> PublishAsync(
        Action<SortedDictionary<string, string?>> change,
        Rollout? rollout,
        string? note,
        CancellationToken cancellation) =>
        (await ChangeAsync(draft => change(draft.Values), rollout, note, cancellation).ConfigureAwait(false)).Release;

    /// <summary>Like <see cref="PublishAsync"/>, and can also change secrets and readers.</summary>
    public async Task<(int? Release, DocumentDraft Draft)> ChangeAsync(
        Action<DocumentDraft> change, Rollout? rollout, string? note, CancellationToken cancellation)
    {
        var (state, revision) = await ReadStateAsync(cancellation).ConfigureAwait(false);
        if (state.Rollout is { } running)
        {
            throw new PublishException(
                $"Release {running.Release} of {document} is being rolled out to {running}. Finish that rollout first.",
                $"Run `sampan config promote {document}` or `sampan config rollback {document}`.");
        }

        var main = await _reader.ReadReleaseAsync(state.Release, cancellation).ConfigureAwait(false);

        // The readers are read after the state, and each change of readers writes the state. So the transaction fails
        // if a secret was encrypted for readers that have changed since.
        var readers = await _reader.ReadReadersAsync(cancellation).ConfigureAwait(false);
        var draft = new DocumentDraft(document, main, readers);
        change(draft);
        draft.Validate();
        var (transaction, next) = (new EtcdTransaction(), state);
        int? published = null;
        if (!draft.Values.SequenceEqual(main.Values))
        {
            var release = new Release
            {
                Base = state.Release,
                IsBaseRejected = await IsRejectedAsync(state.Release, cancellation).ConfigureAwait(false),
                Values = draft.Values,
                Import = draft.Import,
                Shape = draft.Shape,
            };
            (var number, revision) = await AddReleaseAsync(
                transaction, (state, revision, main), release, note, cancellation).ConfigureAwait(false);
            published = number;
            next = rollout is null
                ? state with { Release = number, Last = number }
                : state with { Rollout = rollout with { Release = number }, Last = number };
        }
        else if (draft.Readers.SequenceEqual(readers))
        {
            return (null, draft);
        }

        AddState(transaction, next, revision);
        foreach (var added in draft.Readers.Except(readers))
        {
            transaction.Put(_keys.Readers(document) + added.Name, added.ToJson());
        }

        foreach (var removed in readers.Except(draft.Readers))
        {
            transaction.Delete(EtcdRange.Key(_keys.Readers(document) + removed.Name));
        }

        await WriteAsync(transaction, cancellation).ConfigureAwait(false);
        return (published, draft);
    }

    /// <summary>Changes which instances use the release that is being rolled out. Returns the result.</summary>
    public async Task<Rollout> ChangeRolloutAsync(Func<Rollout, Rollout> change, CancellationToken cancellation)
    {
        var (state, revision) = await ReadStateAsync(cancellation).ConfigureAwait(false);
        var running = state.Rollout ?? throw NoRollout();
        var changed = change(running) with { Release = running.Release };
        await WriteAsync(new EtcdTransaction(), state with { Rollout = changed }, revision, cancellation)
            .ConfigureAwait(false);
        return changed;
    }

    /// <summary>
    /// Makes the release that is being rolled out the main one, unless an instance has rejected it. Returns its number.
    /// </summary>
    public async Task<int> PromoteAsync(bool isForced, CancellationToken cancellation)
    {
        var (state, revision) = await ReadStateAsync(cancellation).ConfigureAwait(false);
        var number = state.Rollout?.Release ?? throw NoRollout();
        var instances = isForced ? [] : await _reader.ReadInstancesAsync(cancellation).ConfigureAwait(false);
        foreach (var instance in instances)
        {
            if (instance.Rejects(document, number))
            {
                throw new PublishException(
                    $"{instance.Instance} has rejected release {number} of {document}: "
                    + $"{PlainText.Line(instance.Record.Rejected[document].Reason)}",
                    "Use --force to promote it anyway.")
                { IsOutdated = true };
            }
        }

        var next = state with { Release = number, Rollout = null };
        await WriteAsync(new EtcdTransaction(), next, revision, cancellation).ConfigureAwait(false);
        return number;
    }

    /// <summary>
    /// Ends the rollout. Without one, returns to the release from which the main one was made. Returns the main
    /// release.
    /// </summary>
    public async Task<int> RollBackAsync(CancellationToken cancellation) =>
        (await RollBackAsync(key: null, cancellation).ConfigureAwait(false)).Release;

    /// <summary>
    /// The same with a private key. If a reader was added after the earlier release, the key decrypts the secrets of
    /// that release, and a copy for the current readers takes its place. Also returns
    /// <see cref="DocumentDraft.Exposed"/> of the earlier release.
    /// </summary>
    public async Task<(int Release, IReadOnlyList<string> Exposed)> RollBackAsync(
        PrivateKey? key, CancellationToken cancellation)
    {
        var (state, revision) = await ReadStateAsync(cancellation).ConfigureAwait(false);
        var (transaction, next) = (new EtcdTransaction(), state with { Rollout = null });
        List<string> exposed = [];
        if (state.Rollout is null)
        {
            if (state.Release == 0)
            {
                throw new PublishException($"{document} has no main release.");
            }

            var main = await _reader.ReadReleaseAsync(state.Release, cancellation).ConfigureAwait(false);
            if (main.Base == 0)
            {
                throw new PublishException($"{document} has no release before release {state.Release}.");
            }

            var earlier = await _reader.ReadReleaseAsync(main.Base, cancellation).ConfigureAwait(false);
            var draft = new DocumentDraft(
                document, earlier, await _reader.ReadReadersAsync(cancellation).ConfigureAwait(false));
            (next, exposed) = (next with { Release = main.Base }, draft.Exposed);
            if (draft.Secrets.Select(draft.FindExcluded).OfType<SecretReader>().FirstOrDefault() is { } excluded)
            {
                draft.SetReaders(draft.Readers, key ?? throw new PublishException(
                    $"The reader {excluded.Name} cannot decrypt the secrets of release {main.Base}; to encrypt them "
                    + "again, give a key that can, as in --private-key recovery.key."));
                (var number, revision) = await AddReleaseAsync(
                    transaction,
                    (state, revision, main),
                    earlier with { Values = draft.Values },
                    $"rollback to release {main.Base}",
                    cancellation).ConfigureAwait(false);
                next = next with { Release = number, Last = number };
            }
        }

        await WriteAsync(transaction, next, revision, cancellation).ConfigureAwait(false);
        return (next.Release, exposed);
    }

    /// <summary>Deletes the document with all its releases and readers, unless running instances use it.</summary>
    public async Task DeleteAsync(bool isForced, CancellationToken cancellation)
    {
        // The value is not read, so that a document with a wrong one can be deleted too.
        var current = _keys.Current(document);
        var found = await connection.ReadAsync(EtcdRange.Key(current), cancellation).ConfigureAwait(false);
        if (found.Find(current)?.ModRevision is not { } revision)
        {
            throw new PublishException($"{document} does not exist. `sampan config list` shows all documents.");
        }

        var instances = isForced ? [] : await _reader.ReadInstancesAsync(cancellation).ConfigureAwait(false);
        if (instances.FirstOrDefault(instance => !instance.Uses(document, release: 0)) is { } user)
        {
            throw new PublishException(
                $"{user.Instance} uses {document}. Use --force to delete it anyway; running instances then continue "
                + "without its values.");
        }

        var transaction = new EtcdTransaction().Delete(current, revision)
            .Delete(EtcdRange.Prefix(_keys.Releases(document))).Delete(EtcdRange.Prefix(_keys.Readers(document)));
        await WriteAsync(transaction, cancellation).ConfigureAwait(false);
    }

    private async Task<(DocumentState State, long Revision)> ReadStateAsync(CancellationToken cancellation)
    {
        var (state, revision) = await _reader.ReadStateAsync(cancellation).ConfigureAwait(false);
        return (SeenRevision ?? revision) == revision ? (state, revision) : throw Outdated(state);
    }

    private PublishException Outdated(DocumentState now) => new(
        $"{now.Author} has changed {document} in the meantime; its newest release is {now.Last}. Nothing was "
            + "overwritten.",
        $"See `sampan config history {document}`, and repeat your change if it is still right.")
    {
        IsOutdated = true,
    };

    private PublishException NoRollout() => new(
        $"No release of {document} is being rolled out.",
        $"`sampan config set {document} NAME=VALUE --percent 10` begins a rollout.");

    // Instances forget a rejection with the next release, but a later rollback must still warn of it.
    private async Task<bool> IsRejectedAsync(int release, CancellationToken cancellation)
    {
        // A map changes with each sign-up, and its commands have checked it as the instances do.
        if (release == 0 || document.StartsWith(MapPrefix, StringComparison.Ordinal))
        {
            return false;
        }

        try
        {
            var instances = await _reader.ReadInstancesAsync(cancellation).ConfigureAwait(false);
            return instances.Count > 0 && instances.All(instance => instance.Rejects(document, release));
        }
        catch (EtcdException denial) when (denial.IsAccessDenied)
        {
            // Publishing needs no permission for the records of instances.
            return false;
        }
    }

    // Returns the number of the release, and the revision of the state that the transaction must require.
    private async Task<(int Number, long Revision)> AddReleaseAsync(
        EtcdTransaction transaction,
        (DocumentState State, long Revision, Release Main) seen,
        Release release,
        string? note,
        CancellationToken cancellation)
    {
        var (state, revision, main) = seen;
        var stored = new StoredRelease
        {
            Base = release.Base,
            BaseRejected = release.IsBaseRejected ? true : null,
            Author = author,
            Time = time.GetUtcNow(),
            Note = note,
            Import = release.Import,
            Values = release.Values,
        };
        var isMap = IsTenantMap(document, release.Values);
        if (!isMap && stored with { Shape = release.Shape } is var shaped && Fits(shaped.ToJson()))
        {
            // A document near the limit has no space for its shape, and is exported with full names.
            stored = shaped;
        }

        var parts = !isMap || IsStoredWhole(stored)
            ? [TextOf(stored)]
            : ReleaseChanges.Between(state, main, release.Values).ConvertAll(changes =>
                TextOf(stored with { Format = StoredRelease.ChangesFormat, Values = null, Changes = changes }));

        // No instance uses these parts until the last one becomes the main release.
        var number = state.Last + 1;
        foreach (var part in parts.SkipLast(1))
        {
            var write = new EtcdTransaction().Put(_keys.Release(document, number), part, revision: 0);
            revision = await WriteAsync(write, state with { Last = number++ }, revision, cancellation)
                .ConfigureAwait(false);
        }

        transaction.Put(_keys.Release(document, number), parts[^1], revision: 0);
        int[] needed = [release.Base, main.Base, state.Release];
        if (!isMap && main.Changes is null)
        {
            await DeleteOldAsync(transaction, number - ReleasesMax, needed, cancellation).ConfigureAwait(false);
        }
        else if (Math.Min(number - ReleasesMax + 1, main.Base) is > 1 and var kept)
        {
            var unneeded = await _reader.Releases.ListUnneededAsync(kept, cancellation).ConfigureAwait(false);
            foreach (var old in unneeded.Where(old => old < (main.Changes?.First ?? kept)).Take(DeletionsMax))
            {
                transaction.Delete(EtcdRange.Key(_keys.Release(document, old)));
            }
        }

        return (number, revision);
    }

    // A shard map with a database for each tenant changes with each sign-up, so a large one stores only its changes.
    private static bool IsTenantMap(string document, SortedDictionary<string, string?> values)
    {
        if (!document.StartsWith(MapPrefix, StringComparison.Ordinal))
        {
            return false;
        }

        var section = $"Shards:{document[MapPrefix.Length..]}:";
        return !values.ContainsKey(section + "Count")
            && values.Keys.Any(name => name.StartsWith(section, StringComparison.OrdinalIgnoreCase));
    }

    private static bool IsStoredWhole(StoredRelease map)
    {
        var sizeBytesMax = map.Base == 0 ? SizeBytesMax : SmallMapBytesMax;
        return Encoding.UTF8.GetByteCount(map.ToJson()) <= sizeBytesMax;
    }

    private static bool Fits(string text) => Encoding.UTF8.GetByteCount(text) <= SizeBytesMax;

    private static string TextOf(StoredRelease release) =>
        release.ToJson() is var text && Encoding.UTF8.GetByteCount(text) is var sizeBytes && sizeBytes <= SizeBytesMax
            ? text
            : throw new PublishException($"The release has {sizeBytes} bytes; the limit is {SizeBytesMax}.")
            {
                IsTooLarge = true,
            };

    private async Task DeleteOldAsync(
        EtcdTransaction transaction, int number, int[] needed, CancellationToken cancellation)
    {
        if (number > 0 && !needed.Contains(number))
        {
            var key = _keys.Release(document, number);
            var found = await connection.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false);
            if (found.Find(key) is { } old)
            {
                transaction.Delete(key, old.ModRevision);
            }
        }
    }

    private EtcdTransaction AddState(EtcdTransaction transaction, DocumentState next, long revision)
    {
        var text = JsonSerializer.Serialize(
            next with { Author = author, Time = time.GetUtcNow() }, DocumentJson.Readable.DocumentState);
        return transaction.Put(_keys.Current(document), text, revision);
    }

    private Task<long> WriteAsync(
        EtcdTransaction transaction, DocumentState next, long revision, CancellationToken cancellation) =>
        WriteAsync(AddState(transaction, next, revision), cancellation);

    // Returns the revision of the change.
    private async Task<long> WriteAsync(EtcdTransaction transaction, CancellationToken cancellation)
    {
        var result = await connection.CommitAsync(transaction, cancellation).ConfigureAwait(false);
        if (!result.IsApplied)
        {
            var (now, _) = await _reader.ReadStateAsync(cancellation).ConfigureAwait(false);
            throw Outdated(now);
        }

        // If an attempt without an answer took effect, the result has the keys that it wrote. The state can be newer.
        return result.Found.All.Values.Select(key => key.ModRevision).DefaultIfEmpty(result.Found.Revision).Min();
    }
}
