using System.Text;
using Quartz;
using Quartz.Extensibility;

namespace Sampan.JobStorage;

/// <summary>
/// Changes of documents that are written together, if none of them was changed in the meantime. It shows the documents
/// as they are after the changes.
/// </summary>
internal sealed class JobTransaction(JobTables tables, JobPaths paths, QuartzJson json, bool isVerified = false)
{
    // etcd accepts 128 keys and 1.5 MiB. A job or a trigger needs up to eight keys, so there is always space for one
    // more with 1 MiB.
    private const int KeysMax = 100;
    private const int BytesMax = 512 * 1024;

    private readonly Dictionary<string, StoredDocument?> _changes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _required = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _created = new(StringComparer.Ordinal);

    /// <summary>The documents before the changes.</summary>
    public JobTables Tables => tables;

    /// <summary>The keys of the documents.</summary>
    public JobPaths Paths => paths;

    /// <summary>Quartz's format.</summary>
    public QuartzJson Json => json;

    /// <summary>Whether there is something to write.</summary>
    public bool HasChanges => _changes.Count > 0;

    /// <summary>Whether further changes need another transaction.</summary>
    public bool IsFull => _changes.Count + _required.Count(path => !_changes.ContainsKey(path)) >= KeysMax
        || _changes.Values.Sum(document => document?.Value.Length ?? 0) >= BytesMax;

    /// <summary>What the listeners of the scheduler are told after the changes are written.</summary>
    public List<Func<ISchedulerSignaler, ValueTask>> Notifications { get; } = [];

    /// <summary>The triggers that the caller has scheduled, even if a stored one was kept instead.</summary>
    public HashSet<TriggerKey> Scheduled { get; } = [];

    /// <summary>The jobs that run.</summary>
    public IEnumerable<StoredFiring> Firings => tables.Firings.Where(firing => !_changes.ContainsKey(firing.Path))
        .Concat(_changes.Values.OfType<StoredFiring>());

    /// <summary>The job with a name, or null.</summary>
    public StoredJob? Find(JobKey job) => Find<StoredJob>(paths.Of(job));

    /// <summary>The trigger with a name, or null.</summary>
    public StoredTrigger? Find(TriggerKey trigger) => Find<StoredTrigger>(paths.Of(trigger));

    /// <summary>A document of a known kind, or null.</summary>
    public T? Find<T>(string path)
        where T : StoredDocument
    {
        if (isVerified)
        {
            _required.Add(path);
        }

        return (_changes.TryGetValue(path, out var change) ? change : tables.Find(path)) as T;
    }

    /// <summary>The triggers of a job.</summary>
    public List<StoredTrigger> TriggersOf(JobKey job) =>
    [
        .. tables.TriggersOf(job).Where(trigger => !_changes.ContainsKey(trigger.Path)),
        .. _changes.Values.OfType<StoredTrigger>().Where(trigger => trigger.JobKey.Equals(job)),
    ];

    /// <summary>Whether a job runs.</summary>
    public bool IsRunning(JobKey job) =>
        tables.FiringsOf(job).Any(firing => !_changes.ContainsKey(firing.Path))
        || _changes.Values.OfType<StoredFiring>().Any(firing => firing.JobKey.Equals(job));

    /// <summary>Writes a document. A trigger keeps its declaration and its marks.</summary>
    public void Put(StoredDocument document)
    {
        if (document is StoredTrigger trigger)
        {
            var before = _changes.GetValueOrDefault(trigger.Path, tables.Find(trigger.Path)) as StoredTrigger;
            var kept = trigger.DeclaredAs(before?.Declaration);
            if (before is { IsTakenOver: true })
            {
                kept = kept.AsTakenOver();
            }

            PutNew(tables.Find(trigger.Path) is StoredTrigger { IsDeclared: true } ? kept.AsDeclared() : kept);
        }
        else
        {
            _changes[document.Path] = document;
        }
    }

    /// <summary>Writes a trigger without the declaration and the marks of the stored one.</summary>
    public void PutNew(StoredTrigger trigger) => _changes[trigger.Path] = trigger;

    /// <summary>Deletes a document.</summary>
    public void Delete(StoredDocument document)
    {
        if (tables.Find(document.Path) is null)
        {
            _changes.Remove(document.Path);
        }
        else
        {
            _changes[document.Path] = null;
        }
    }

    /// <summary>Gives up the changes. What they were computed from is still required.</summary>
    public void Discard()
    {
        _required.UnionWith(_changes.Keys);
        _changes.Clear();
    }

    /// <summary>Requires that a document is still as this process knows it, or still does not exist.</summary>
    public void Require(string path) => _required.Add(path);

    /// <summary>
    /// The request. It begins with the firings: their values contain the session and a number, so the client recognizes
    /// them after a lost answer.
    /// </summary>
    public EtcdTransaction ToRequest()
    {
        var request = new EtcdTransaction();
        foreach (var (path, document) in _changes.OrderBy(change => change.Value is StoredFiring ? 0 : 1))
        {
            var before = tables.Find(path);
            var revision = before?.ModRevision ?? 0;
            if (before is not null)
            {
                _created[path] = before.CreateRevision;
            }

            if (document is null)
            {
                request.Delete(path, revision);
            }
            else
            {
                request.Put(path, Encoding.UTF8.GetString(document.Value.Span), revision, document.Lease);
            }
        }

        foreach (var path in _required.Where(path => !_changes.ContainsKey(path)))
        {
            request.Require(path, tables.Find(path)?.ModRevision ?? 0);
        }

        return request;
    }

    /// <summary>Takes over the result: the own documents, or those that other clients have written.</summary>
    public void Apply(EtcdTransactionResult result)
    {
        if (result.IsApplied && result.Found.All.Count == 0)
        {
            foreach (var (path, document) in _changes)
            {
                if (document is null)
                {
                    tables.Delete(path, result.Revision);
                }
                else
                {
                    document.SetRevisions(_created.GetValueOrDefault(path, result.Revision), result.Revision);
                    tables.Put(document);
                }
            }

            return;
        }

        foreach (var path in _changes.Keys.Union(_required, StringComparer.Ordinal))
        {
            if (result.Found.Find(path) is { } found)
            {
                tables.Put(found);

                // An earlier attempt took effect, but its answer was lost.
                _changes.GetValueOrDefault(path)?.SetRevisions(found.CreateRevision, found.ModRevision);
            }
            else
            {
                tables.Delete(path, result.Revision);
            }
        }
    }
}
