using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>
/// The unsaved changes of a context when a save failed or a transaction was rolled back. They stay in the context, and
/// what the application does with them can show whether the messages of that attempt are still true. Nothing tells
/// which change a message describes, so only a few cases are clear.
/// </summary>
internal sealed class FailedAttempt(DbContext context, bool isConflict)
{
    private readonly Dictionary<object, Change> _changes = ReadChanges(context);
    private readonly HashSet<object> _reset = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether the application has reloaded or detached a changed entity.</summary>
    public bool HasReset => _reset.Count > 0;

    /// <summary>Whether a context has changes besides its messages.</summary>
    public static bool HasChanges(DbContext context) => ReadChanges(context).Count > 0;

    /// <summary>Returns what a message has in common with that of a retry.</summary>
    public static (string Topic, string? Key, string? Type) KindOf(OutgoingMessage message) =>
        (message.Topic, message.Key, message.Headers.GetValueOrDefault(MessageHeaders.Type));

    /// <summary>Copies the original values of an entity, or the current ones if EF Core keeps no others.</summary>
    public static object?[] ReadOriginals(EntityEntry entry)
    {
        var hasOriginals = entry.State == EntityState.Modified
            && entry.Metadata.GetChangeTrackingStrategy() != ChangeTrackingStrategy.ChangingAndChangedNotifications;
        var values = hasOriginals ? entry.OriginalValues : entry.CurrentValues;
        return [.. entry.Metadata.GetFlattenedProperties().Select(property => values[property])];
    }

    /// <summary>Notes that the application has reloaded or detached an entity.</summary>
    public void OnReset(EntityEntry entry) => _ = _changes.ContainsKey(entry.Entity) && _reset.Add(entry.Entity);

    /// <summary>Returns whether the next save stores the messages of a failed save; null if that is unclear.</summary>
    /// <param name="messages">The messages of this attempt.</param>
    /// <param name="later">The messages that were sent since.</param>
    public bool? Keeps(List<OutgoingMessage> messages, List<OutgoingMessage> later)
    {
        var now = ReadChanges(context);
        var remains = CountRemaining(now) == _changes.Count;
        if (later.Count == 0)
        {
            return remains && !now.Any(one => one.Value.HasGivenUp(_changes.GetValueOrDefault(one.Key))) ? true : null;
        }

        var isReloaded = isConflict && remains && _reset.Count == _changes.Count;
        return IsResent(messages, later) && (isReloaded || IsSame(now, messages, later)) ? false : null;
    }

    /// <summary>The same for messages whose transaction was rolled back.</summary>
    /// <param name="messages">The messages of this attempt.</param>
    /// <param name="later">The messages that were sent since.</param>
    /// <param name="isRepeatable">Whether one save had these messages and all changes that were rolled back.</param>
    public bool? KeepsAfterRollback(List<OutgoingMessage> messages, List<OutgoingMessage> later, bool isRepeatable)
    {
        var now = ReadChanges(context);
        var remaining = CountRemaining(now);
        if (remaining == 0)
        {
            return false;
        }

        // An interceptor that takes events from the entities does not send them again when the save is retried.
        if (later.Count == 0)
        {
            return isRepeatable && remaining == _changes.Count && remaining == now.Count ? true : null;
        }

        return _reset.Count == _changes.Count || (IsResent(messages, later) && IsSame(now, messages, later))
            ? false
            : null;
    }

    private static bool IsResent(List<OutgoingMessage> messages, List<OutgoingMessage> later) =>
        messages.Select(KindOf).SequenceEqual(later.Select(KindOf));

    private static Dictionary<object, Change> ReadChanges(DbContext context) => context.ChangeTracker.Entries()
        .Where(entry => entry.State is EntityState.Added or EntityState.Modified or EntityState.Deleted)
        .DistinctBy(entry => entry.Entity, ReferenceEqualityComparer.Instance)
        .ToDictionary(
            entry => entry.Entity,
            entry => new Change(
                $"{entry.Metadata.Name} {string.Join(' ', Read(entry, entry.Metadata.FindPrimaryKey()?.Properties))}",
                Read(entry, entry.Metadata.GetFlattenedProperties()),
                ReadOriginals(entry)),
            (IEqualityComparer<object>)ReferenceEqualityComparer.Instance);

    private static object?[] Read(EntityEntry entry, IEnumerable<IProperty>? properties) =>
        [.. (properties ?? []).Select(property => entry.CurrentValues[property])];

    // The application can detach an entity, and query its row again.
    private int CountRemaining(Dictionary<object, Change> now)
    {
        var rows = now.Values.Select(change => change.Row).ToHashSet(StringComparer.Ordinal);
        return _changes.Count(one => now.ContainsKey(one.Key) || rows.Contains(one.Value.Row));
    }

    // Code that runs again must come to the same result: a balance that it has debited twice needs both messages.
    private bool IsSame(Dictionary<object, Change> now, List<OutgoingMessage> messages, List<OutgoingMessage> later) =>
        now.Count == _changes.Count && (now.Count == 0
            ? messages.Zip(later).All(pair => pair.First.Value.AsSpan().SequenceEqual(pair.Second.Value))
            : now.All(one => _changes.GetValueOrDefault(one.Key)?.Values.SequenceEqual(one.Value.Values) == true));

    private sealed record Change(string Row, IReadOnlyList<object?> Values, IReadOnlyList<object?> Originals)
    {
        // An entity stays modified after the application has copied the values of the database into it.
        public bool HasGivenUp(Change? earlier) => earlier is not null && Enumerable.Range(0, Values.Count)
            .Any(i => !Equals(earlier.Values[i], earlier.Originals[i]) && Equals(Values[i], Originals[i]));
    }
}
