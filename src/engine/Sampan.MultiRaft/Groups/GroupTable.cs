using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Groups;

/// <summary>The public handles of a store's groups. Any thread.</summary>
internal sealed class GroupTable
{
    private readonly ConcurrentDictionary<GroupId, RaftGroup> _groups = new();
    private long _revision;
    private long _listRevision;
    private volatile Listing _listing = new(0, []);

    /// <summary>
    /// Rises after a group was added or removed, and after its leader, members or failure have changed. Code that
    /// depends only on these facts can keep its result while this is the same as before it read them.
    /// </summary>
    public long Revision => Interlocked.Read(ref _revision);

    /// <summary>Adds a group.</summary>
    public void Add(RaftGroup group)
    {
        group.Table = this;
        _groups[group.Id] = group;
        Interlocked.Increment(ref _listRevision);
        Interlocked.Increment(ref _revision);
    }

    /// <summary>Removes a group.</summary>
    public void Remove(GroupId group)
    {
        _groups.TryRemove(group, out _);
        Interlocked.Increment(ref _listRevision);
        Interlocked.Increment(ref _revision);
    }

    /// <summary>Raises the <see cref="Revision"/>, after a group has published such a change.</summary>
    public void OnChanged() => Interlocked.Increment(ref _revision);

    /// <summary>Finds a group.</summary>
    public bool TryGet(GroupId group, [NotNullWhen(true)] out IRaftGroup? found)
    {
        var isThere = _groups.TryGetValue(group, out var handle);
        found = handle;
        return isThere;
    }

    /// <summary>All groups, by ascending ID. It is the same object until a group is added or removed.</summary>
    public IReadOnlyList<IRaftGroup> List()
    {
        var (revision, listing) = (Interlocked.Read(ref _listRevision), _listing);
        if (listing.Revision != revision)
        {
            _listing = listing = new(revision, [.. _groups.Values.OrderBy(group => group.Id)]);
        }

        return listing.Groups;
    }

    private sealed record Listing(long Revision, IReadOnlyList<IRaftGroup> Groups);
}
