using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Storage;

namespace Sampan.Outbox;

/// <summary>
/// What a context has saved in transactions that did not commit. The context still believes in those saves, so a retry
/// skips or doubles a change, and an entity does not raise its events again.
/// </summary>
internal sealed class RolledBackSaves(DbContext context)
{
    private readonly Dictionary<object, Saved> _saved = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, Saved> _lost = new(ReferenceEqualityComparer.Instance);
    private ExecutionStrategy? _strategy;
    private Attempt? _current;
    private Attempt? _failed;
    private bool _isCleared;

    /// <summary>Whether a transaction was used with an entity whose values a rollback has made wrong.</summary>
    public bool IsStale { get; private set; }

    // A reload changes no state, so only the values show it.
    private bool HasLostValues => _lost.Values.Any(one =>
        one.Entry.State != EntityState.Detached && one.Values.SequenceEqual(FailedAttempt.ReadOriginals(one.Entry)));

    /// <summary>Describes what a failed attempt of an execution strategy has saved, and its retry has not.</summary>
    public string? FindMissing() => _failed is null || _isCleared ? null
        : _current is null ? (_failed.Topics.Count > 0 && HasLostValues ? "a change with a message" : null)
        : _failed.Topics.Except(_current.Topics, StringComparer.Ordinal).FirstOrDefault() is { } topic
            ? $"a message for {topic}"
        : _current.Topics.Count > 0 ? _failed.Changes.Except(_current.Changes, StringComparer.Ordinal).FirstOrDefault()
        : null;

    /// <summary>Notes the start of a transaction. The last one was rolled back, unless its commit was noted.</summary>
    public void OnBegun()
    {
        _failed = _strategy is not null && _strategy == ExecutionStrategy.Current ? _failed ?? _current : null;
        _strategy = ExecutionStrategy.Current;
        _current = null;
        foreach (var (entity, values) in _saved)
        {
            _lost[entity] = values;
        }

        _saved.Clear();
    }

    /// <summary>Notes a save in that transaction, and returns what to call if it succeeds and is accepted.</summary>
    public Action OnSaving()
    {
        IsStale |= HasLostValues;
        _lost.Clear();

        // The save has just detected the changes.
        var tracker = context.ChangeTracker;
        var detects = tracker.AutoDetectChangesEnabled;
        tracker.AutoDetectChangesEnabled = false;
        var changed = tracker.Entries().Where(entry => entry.State != EntityState.Unchanged).ToList();
        tracker.AutoDetectChangesEnabled = detects;

        _current ??= new Attempt();
        foreach (var entry in _strategy is null ? [] : changed)
        {
            // Clear does not restore the events of an entity that the retry uses again.
            _isCleared &= entry.Metadata.IsOwned() || _failed?.Entities.TryGetValue(entry.Entity, out _) == false;
            _current.Entities.TryAdd(entry.Entity, value: null);
            _current.Changes.Add($"a change of {entry.Metadata.DisplayName()}");
        }

        _isCleared &= _failed is not null;

        // EF Core tracks a replaced value object as a deleted and an added entity.
        var replaced = changed.Where(entry => entry.State == EntityState.Deleted && entry.Metadata.IsOwned())
            .Select(entry => entry.Metadata).ToHashSet();
        var modified = changed.FindAll(entry => entry.State == EntityState.Modified
            || (entry.State == EntityState.Added && replaced.Contains(entry.Metadata)));
        return () => modified.ForEach(entry => _saved[entry.Entity] = new(entry, FailedAttempt.ReadOriginals(entry)));
    }

    /// <summary>Notes that this save has a message.</summary>
    public void OnMessage(string topic) => _current?.Topics.Add(topic);

    /// <summary>Notes that the context tracks nothing anymore.</summary>
    public void OnCleared()
    {
        _saved.Clear();
        _lost.Clear();
        IsStale = false;
        _isCleared = true;
    }

    /// <summary>Forgets everything, after a commit or when the context returns to its pool.</summary>
    public void Reset()
    {
        OnCleared();
        _current = _failed = null;
    }

    private sealed record Saved(EntityEntry Entry, IReadOnlyList<object?> Values);

    private sealed class Attempt
    {
        public HashSet<string> Topics { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Changes { get; } = new(StringComparer.Ordinal);

        // An import clears its context to release the entities.
        public ConditionalWeakTable<object, string?> Entities { get; } = [];
    }
}
