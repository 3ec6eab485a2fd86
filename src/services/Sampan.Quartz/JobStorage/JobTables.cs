using Quartz;
using Sampan.Tenants;

namespace Sampan.JobStorage;

/// <summary>
/// All documents of a scheduler in memory, as far as this process knows them. They come from a watch, from own changes
/// and from refused changes, in any order; for each key, the newest revision counts.
/// </summary>
internal sealed class JobTables(JobPaths paths)
{
    private readonly Dictionary<string, StoredDocument> _all = new(StringComparer.Ordinal);
    private readonly SortedSet<StoredTrigger> _waiting = new(new DueOrder());
    private readonly Dictionary<JobKey, Dictionary<string, StoredTrigger>> _triggers = [];
    private readonly Dictionary<JobKey, Dictionary<string, StoredFiring>> _firings = [];
    private readonly HashSet<StoredTrigger> _declared = [];

    // The jobs and triggers whose names have the suffix of a tenant, by their key without the suffix.
    private readonly Dictionary<string, Dictionary<string, OwnedDocument>> _suffixed = new(StringComparer.Ordinal);

    // The revisions of deletions that the watch has not reported yet. It can still report older values of these keys.
    private readonly Dictionary<string, long> _deleted = new(StringComparer.Ordinal);

    /// <summary>The triggers that wait for their next time: by time, then by priority.</summary>
    public IReadOnlyCollection<StoredTrigger> Waiting => _waiting;

    /// <summary>The keys of the documents.</summary>
    public JobPaths Paths => paths;

    /// <summary>All nodes, including those in standby.</summary>
    public IReadOnlyList<StoredNode> Nodes { get; private set; } = [];

    /// <summary>The triggers that an instance once declared, and that none of the running instances declares.</summary>
    public IEnumerable<StoredTrigger> Undeclared => _declared.Where(IsUndeclared);

    /// <summary>The nodes that start jobs.</summary>
    public IReadOnlyList<StoredNode> ActiveNodes { get; private set; } = [];

    /// <summary>The jobs that run.</summary>
    public IEnumerable<StoredFiring> Firings => _firings.Values.SelectMany(firings => firings.Values);

    /// <summary>The document of a key, or null.</summary>
    public StoredDocument? Find(string path) => _all.GetValueOrDefault(path);

    /// <summary>The job with a name, or null.</summary>
    public StoredJob? Find(JobKey job) => Find(paths.Of(job)) as StoredJob;

    /// <summary>The trigger with a name, or null.</summary>
    public StoredTrigger? Find(TriggerKey trigger) => Find(paths.Of(trigger)) as StoredTrigger;

    /// <summary>The documents whose keys are this one with the suffix of a tenant.</summary>
    public IReadOnlyCollection<OwnedDocument> FindSuffixed(string path) =>
        _suffixed.TryGetValue(path, out var documents) ? documents.Values : [];

    /// <summary>
    /// Whether a trigger belongs to a version of the application that does not run, and so must not fire. This is not
    /// stored as a pause, because an earlier version that returns would keep the pause.
    /// </summary>
    public bool IsUndeclared(StoredTrigger trigger) => trigger.IsDeclared && Nodes.Count > 0 && !IsListed(trigger);

    /// <summary>Whether a running instance declares a trigger.</summary>
    public bool IsListed(StoredTrigger trigger) => Nodes.Any(node => node.Declared?.Contains(trigger.Hash) == true);

    /// <summary>The tenant for which a trigger starts its job.</summary>
    public Tenant? TenantOf(StoredTrigger trigger) => trigger.Tenant ?? Find(trigger.JobKey)?.Tenant;

    /// <summary>All documents of one kind.</summary>
    public IEnumerable<T> All<T>()
        where T : StoredDocument => _all.Values.OfType<T>();

    /// <summary>The triggers of a job.</summary>
    public IReadOnlyCollection<StoredTrigger> TriggersOf(JobKey job) =>
        _triggers.TryGetValue(job, out var triggers) ? triggers.Values : [];

    /// <summary>The runs of a job at this moment.</summary>
    public IReadOnlyCollection<StoredFiring> FiringsOf(JobKey job) =>
        _firings.TryGetValue(job, out var firings) ? firings.Values : [];

    /// <summary>Takes over what the watch reports.</summary>
    public void Apply(EtcdUpdate update)
    {
        foreach (var change in update.Changes)
        {
            if (change.Now is { } now)
            {
                Put(now);
            }
            else if (Find(change.Key) is { } known && known.ModRevision <= change.Before?.ModRevision)
            {
                Remove(known);
            }
        }

        foreach (var path in _deleted.Where(key => key.Value <= update.Keys.Revision).Select(key => key.Key).ToList())
        {
            _deleted.Remove(path);
        }
    }

    /// <summary>Begins again with these keys, after the cluster was restored from a backup.</summary>
    public void Reset(IEnumerable<EtcdKeyValue> keys)
    {
        foreach (var known in _all.Values.ToList())
        {
            Remove(known);
        }

        _deleted.Clear();
        foreach (var key in keys)
        {
            Put(key);
        }
    }

    /// <summary>Takes over a key that the cluster has returned.</summary>
    public void Put(EtcdKeyValue key)
    {
        if (IsNew(key.Key, key.ModRevision) && !IsKnown(key))
        {
            var document = Read(key);
            document.SetRevisions(key.CreateRevision, key.ModRevision);
            Replace(document);
        }
    }

    /// <summary>Takes over an own document that the cluster has stored.</summary>
    public void Put(StoredDocument document)
    {
        if (IsNew(document.Path, document.ModRevision))
        {
            Replace(document);
        }
    }

    /// <summary>Takes over that a key did not exist at a revision.</summary>
    public void Delete(string path, long revision)
    {
        if (IsNew(path, revision))
        {
            _deleted[path] = revision;
            if (Find(path) is { } known)
            {
                Remove(known);
            }
        }
    }

    private bool IsNew(string path, long revision) =>
        !(Find(path)?.ModRevision > revision) && !(_deleted.GetValueOrDefault(path) > revision);

    // The watch reports own changes too. After a restored backup, another value can have the same revision.
    private bool IsKnown(EtcdKeyValue key) => Find(key.Key) is { } known && known.ModRevision == key.ModRevision
        && known.Value.Span.SequenceEqual(key.Value.Span);

    // A value that cannot be read is reported and ignored, so that it does not stop all other jobs.
    private StoredDocument Read(EtcdKeyValue key) =>
        RecordReader.ReadDocument(key, () => Create(key)) ?? new UnreadableDocument(key.Key, key.Value);

    private StoredDocument? Create(EtcdKeyValue key) => paths.PartsOf(key.Key) switch
    {
        [JobPaths.Jobs, var group, var name] => new StoredJob(key.Key, key.Value, new JobKey(name, group)),

        // Changes are written to the key of the name in the value. Under another key, the trigger would stay due.
        [JobPaths.Triggers, _, _] => new StoredTrigger(key.Key, key.Value) is var trigger
            && string.Equals(paths.Of(trigger.Key), key.Key, StringComparison.Ordinal) ? trigger : null,
        [JobPaths.Calendars, var name] => new StoredCalendar(key.Key, key.Value, name),
        [JobPaths.Firings, var group, var name, _] => new StoredFiring(key.Key, key.Value, new JobKey(name, group)),
        [JobPaths.Nodes, var lease] => new StoredNode(key.Key, key.Value, lease),
        [(JobPaths.PausedTriggers or JobPaths.PausedJobs) and var kind, var group] =>
            new StoredPause(key.Key, key.Value, kind, group),
        _ => null,
    };

    private void Replace(StoredDocument document)
    {
        if (Find(document.Path) is { } before)
        {
            Remove(before);
        }

        _all[document.Path] = document;
        if (document is OwnedDocument owned && GivenPathOf(owned) is { } given)
        {
            Add(_suffixed, given, owned);
        }

        if (document is StoredTrigger trigger)
        {
            Add(_triggers, trigger.JobKey, trigger);
            if (trigger is { Status: TriggerStatus.Waiting, Next: not null })
            {
                _waiting.Add(trigger);
            }

            if (trigger.IsDeclared)
            {
                _declared.Add(trigger);
            }
        }
        else if (document is StoredFiring firing)
        {
            Add(_firings, firing.JobKey, firing);
        }
        else if (document is StoredNode node)
        {
            SetNodes([.. Nodes, node]);
        }
    }

    private void Remove(StoredDocument document)
    {
        _all.Remove(document.Path);
        if (document is OwnedDocument owned && GivenPathOf(owned) is { } given)
        {
            Remove(_suffixed, given, owned);
        }

        if (document is StoredTrigger trigger)
        {
            _waiting.Remove(trigger);
            _declared.Remove(trigger);
            Remove(_triggers, trigger.JobKey, trigger);
        }
        else if (document is StoredFiring firing)
        {
            Remove(_firings, firing.JobKey, firing);
        }
        else if (document is StoredNode node)
        {
            SetNodes([.. Nodes.Where(other => other != node)]);
        }
    }

    private void SetNodes(List<StoredNode> nodes) =>
        (Nodes, ActiveNodes) = (nodes, nodes.FindAll(node => !node.IsStandby));

    private static string? GivenPathOf(OwnedDocument document) => document.GivenName.Length < document.StoredName.Length
        ? document.Path[..document.Path.LastIndexOf('@')]
        : null;

    private static void Add<TKey, T>(Dictionary<TKey, Dictionary<string, T>> index, TKey key, T document)
        where TKey : notnull
        where T : StoredDocument
    {
        if (!index.TryGetValue(key, out var documents))
        {
            index[key] = documents = new Dictionary<string, T>(StringComparer.Ordinal);
        }

        documents[document.Path] = document;
    }

    private static void Remove<TKey, T>(Dictionary<TKey, Dictionary<string, T>> index, TKey key, T document)
        where TKey : notnull
        where T : StoredDocument
    {
        if (index.TryGetValue(key, out var documents) && documents.Remove(document.Path) && documents.Count == 0)
        {
            index.Remove(key);
        }
    }

    private sealed class DueOrder : IComparer<StoredTrigger>
    {
        public int Compare(StoredTrigger? x, StoredTrigger? y)
        {
            var byTime = Nullable.Compare(x?.Next, y?.Next);
            var byPriority = byTime != 0 ? byTime : Nullable.Compare(y?.Priority, x?.Priority);
            return byPriority != 0 ? byPriority : string.CompareOrdinal(x?.Path, y?.Path);
        }
    }
}
