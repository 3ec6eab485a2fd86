using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace Sampan.SqlTransactions;

/// <summary>
/// What the context of a caller tracks before a call. The transaction does not save that context, so the inbox would
/// record the call without the changes that its code has made there. It is not thread-safe.
/// </summary>
internal sealed class CallerEntities
{
    private readonly IUpdateAdapter _tracker;
    private readonly Dictionary<object, Snapshot> _before = new(ReferenceEqualityComparer.Instance);

    /// <summary>Copies the values of all tracked entities, including the caller's unsaved changes.</summary>
    public CallerEntities(DbContext caller)
    {
        // ChangeTracker.Entries would detect changes, and so act on what the caller has only half done.
        _tracker = caller.GetService<IUpdateAdapterFactory>().Create();
        foreach (var entry in _tracker.Entries)
        {
            _before[entry.ToEntityEntry().Entity] = new Snapshot(entry);
        }
    }

    /// <summary>Throws if an entity has changed since, unless the context of the transaction tracks it too.</summary>
    public void RequireUnchanged(DbContext own)
    {
        var changed = _tracker.Entries.Where(HasChanged).Select(entry => entry.ToEntityEntry().Entity).ToList();
        if (changed.Count == 0)
        {
            return;
        }

        var saved = own.ChangeTracker.Entries().Select(entry => entry.Entity);
        if (changed.Except(saved, ReferenceEqualityComparer.Instance).FirstOrDefault() is { } lost)
        {
            throw new InvalidOperationException(
                $"The code of the call has changed an entity {lost.GetType().Name} in the {own.GetType().Name} of its "
                + "caller, which the transaction does not save. Load and change entities with the context that the "
                + "code gets as its parameter, and change the caller's context only before or after the call.");
        }
    }

    private bool HasChanged(IUpdateEntry entry)
    {
        if (_before.TryGetValue(entry.ToEntityEntry().Entity, out var before))
        {
            return !before.Matches(entry);
        }

        return entry.EntityState != EntityState.Unchanged;
    }

    private sealed class Snapshot
    {
        private readonly EntityState _state;
        private readonly List<(IProperty Property, object? Value)> _values = [];
        private readonly List<(INavigationBase Navigation, object[] Targets)> _links = [];

        public Snapshot(IUpdateEntry entry)
        {
            var type = entry.EntityType;
            _state = entry.EntityState;
            foreach (var property in type.GetFlattenedProperties())
            {
                _values.Add((property, property.GetValueComparer().Snapshot(entry.GetCurrentValue(property))));
            }

            foreach (var navigation in type.GetNavigations().Concat<INavigationBase>(type.GetSkipNavigations()))
            {
                _links.Add((navigation, TargetsOf(entry, navigation)));
            }
        }

        public bool Matches(IUpdateEntry entry) =>
            entry.EntityState == _state
            && _values.TrueForAll(
                one => one.Property.GetValueComparer().Equals(one.Value, entry.GetCurrentValue(one.Property)))
            && _links.TrueForAll(
                one => one.Targets.SequenceEqual(TargetsOf(entry, one.Navigation), ReferenceEqualityComparer.Instance));

        private static object[] TargetsOf(IUpdateEntry entry, INavigationBase navigation) =>
            entry.GetCurrentValue(navigation) switch
            {
                null => [],
                IEnumerable targets when navigation.IsCollection => [.. targets.Cast<object>()],
                var target => [target],
            };
    }
}
