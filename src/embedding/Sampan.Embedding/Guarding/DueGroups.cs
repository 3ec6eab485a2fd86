using Sampan.Model;

namespace Sampan.Guarding;

/// <summary>
/// The groups that the jobs of a store must visit, and the sizes of all states. A group joins whenever its replica
/// changes, and leaves when no job has work for it. So an idle group costs nothing. Any thread.
/// </summary>
/// <remarks>
/// Why no change is missed: 1. A replica first changes, and then adds its group. 2. <see cref="MaybeRetire"/> first
/// removes the group, and then looks for work. So either it finds the change, or the replica adds the group again.
/// </remarks>
internal sealed class DueGroups
{
    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly SortedDictionary<GroupId, GuardedGroup> _due = [];
    private readonly Dictionary<GroupId, (long Objects, long Json)> _sizes = [];
    private long _objectBytes;
    private long _largestJsonBytes;

    /// <summary>Returns the groups, by ascending ID.</summary>
    public GuardedGroup[] List()
    {
        lock (_gate)
        {
            return [.. _due.Values];
        }
    }

    /// <summary>Adds a group whose replica has changed.</summary>
    public void Add(GuardedGroup group)
    {
        lock (_gate)
        {
            if (!group.IsDeleted)
            {
                _due[group.Id] = group;
            }
        }
    }

    /// <summary>Removes a group if it is idle. Only the job that compares the states calls this.</summary>
    public void MaybeRetire(GuardedGroup group)
    {
        lock (_gate)
        {
            if (group.IsDeleted)
            {
                return;
            }

            _due.Remove(group.Id);
            Measure(group);
        }

        if (!group.IsIdle)
        {
            Add(group);
        }
    }

    /// <summary>Forgets a deleted group.</summary>
    public void Delete(GuardedGroup group)
    {
        lock (_gate)
        {
            group.IsDeleted = true;
            _due.Remove(group.Id);
            Count(group.Id, default);
            _sizes.Remove(group.Id);
        }
    }

    /// <summary>Returns the memory of the objects of all states, and the size of the largest JSON.</summary>
    public (long ObjectBytes, long LargestJsonBytes) SumSizes()
    {
        lock (_gate)
        {
            foreach (var group in _due.Values)
            {
                Measure(group);
            }

            return (_objectBytes, _largestJsonBytes);
        }
    }

    private void Measure(GuardedGroup group) => Count(group.Id, (group.Trust.ObjectBytes, group.Trust.StateBytes));

    private void Count(GroupId group, (long Objects, long Json) size)
    {
        var before = _sizes.GetValueOrDefault(group);
        _sizes[group] = size;
        _objectBytes += size.Objects - before.Objects;
        if (size.Json >= _largestJsonBytes)
        {
            _largestJsonBytes = size.Json;
        }
        else if (before.Json == _largestJsonBytes)
        {
            _largestJsonBytes = _sizes.Values.Max(one => one.Json);
        }
    }
}
