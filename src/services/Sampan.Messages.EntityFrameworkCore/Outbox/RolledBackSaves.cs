using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Sampan.Outbox;

/// <summary>
/// What a context has saved in transactions that did not commit. The context still believes in those saves, so a retry
/// skips or doubles a change, and an entity does not raise its events again.
/// </summary>
internal sealed class RolledBackSaves(DbContext context)
{
    private readonly Dictionary<object, object?[]> _saved = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, object?[]> _lost = new(ReferenceEqualityComparer.Instance);
    private ExecutionStrategy? _strategy;
    private string? _savedTopic;

    /// <summary>Whether a transaction was used with an entity whose values a rollback has made wrong.</summary>
    public bool IsStale { get; private set; }

    /// <summary>A topic for which a failed attempt has saved a message, while its retry has saved none.</summary>
    public string? MissingTopic { get; private set; }

    /// <summary>Notes the start of a transaction. The last one was rolled back, unless its commit was noted.</summary>
    public void OnBegun()
    {
        var isRetry = _strategy is not null && _strategy == ExecutionStrategy.Current;
        MissingTopic = isRetry ? _savedTopic ?? MissingTopic : null;
        _strategy = ExecutionStrategy.Current;
        _savedTopic = null;
        foreach (var (entity, values) in _saved)
        {
            _lost[entity] = values;
        }

        _saved.Clear();
    }

    /// <summary>Notes a save in that transaction, and returns what to call if it succeeds and is accepted.</summary>
    public Action OnSaving()
    {
        // A reload changes no state, so only the values show it.
        IsStale |= _lost.Any(one => context.Entry(one.Key) is { State: not EntityState.Detached } entry
            && one.Value.SequenceEqual(FailedAttempt.Read(entry, entry.OriginalValues)));
        _lost.Clear();

        // The save has just detected the changes.
        var changes = context.ChangeTracker;
        var detects = changes.AutoDetectChangesEnabled;
        changes.AutoDetectChangesEnabled = false;
        var modified = changes.Entries().Where(entry => entry.State == EntityState.Modified).ToList();
        changes.AutoDetectChangesEnabled = detects;
        return () => modified.ForEach(entry => _saved[entry.Entity] = FailedAttempt.Read(entry, entry.OriginalValues));
    }

    /// <summary>Notes that a save in that transaction has a message.</summary>
    public void OnMessage(string topic) => (_savedTopic, MissingTopic) = (topic, null);

    /// <summary>Forgets everything, after a commit or when the context is cleared.</summary>
    public void Clear()
    {
        _saved.Clear();
        _lost.Clear();
        IsStale = false;
        _savedTopic = MissingTopic = null;
    }
}
