using Sampan.Model;

namespace Sampan.MultiRaft.Peers;

/// <summary>
/// The configurations of this store's groups, and the members that they name, by store. Many groups name the same few
/// stores, so a question about a store does not depend on the number of groups.
/// </summary>
internal sealed class GroupMembers
{
    private readonly Dictionary<GroupId, Configurations> _groups = [];
    private readonly SortedDictionary<StoreId, List<Named>> _stores = [];

    // The groups that have committed an incarnation of each store.
    private readonly Dictionary<StoreId, SortedSet<GroupId>> _committedIn = [];

    /// <summary>The number of groups.</summary>
    public int Count => _groups.Count;

    /// <summary>The stores that a configuration names, in ascending order.</summary>
    public IEnumerable<StoreId> Stores => _stores.Keys;

    /// <summary>Whether any configuration names the store.</summary>
    public bool IsNamed(StoreId store) => _stores.ContainsKey(store);

    /// <summary>The different incarnations and addresses with which configurations name a store.</summary>
    public IEnumerable<(Incarnation Incarnation, string? Address)> On(StoreId store) =>
        _stores.TryGetValue(store, out var named) ? named.Select(one => (one.Incarnation, one.Address)) : [];

    /// <summary>The newest committed configuration of a group; null if there is none.</summary>
    public Configuration? CommittedOf(GroupId group) => _groups.GetValueOrDefault(group).Committed;

    /// <summary>The address of a store in the newest configuration of a group; null if it has none.</summary>
    public string? AddressIn(GroupId group, StoreId store)
    {
        var (committed, newest) = _groups.GetValueOrDefault(group);
        return (newest ?? committed)?.Members.ToArray().LastOrDefault(member => member.Store == store).Address;
    }

    /// <summary>The lowest group that has committed an incarnation of a store, and that incarnation.</summary>
    public (GroupId Group, Incarnation Incarnation)? FindCommitted(StoreId store)
    {
        if (_committedIn.GetValueOrDefault(store) is not { Count: > 0 } groups)
        {
            return null;
        }

        // During a readmission, the later replica has the present disk.
        var members = BoundMembersOf(CommittedOf(groups.Min)).Where(member => member.Store == store);
        return (groups.Min, members.MaxBy(member => member.Replica).Incarnation);
    }

    /// <summary>Sets the newest committed configuration of a group.</summary>
    public void SetCommitted(GroupId group, Configuration committed) =>
        Set(group, _groups.GetValueOrDefault(group) with { Committed = committed });

    /// <summary>Sets the newest configuration in the log of a group, committed or not.</summary>
    public void SetNewest(GroupId group, Configuration newest) =>
        Set(group, _groups.GetValueOrDefault(group) with { Newest = newest });

    /// <summary>Removes a group.</summary>
    public void Remove(GroupId group)
    {
        Set(group, default);
        _groups.Remove(group);
    }

    private void Set(GroupId group, Configurations next)
    {
        foreach (var member in BoundMembersOf(CommittedOf(group)))
        {
            _committedIn[member.Store].Remove(group);
        }

        foreach (var member in BoundMembersOf(next.Committed))
        {
            _committedIn.TryAdd(member.Store, []);
            _committedIn[member.Store].Add(group);
        }

        // Added first, so that a store which both name keeps its place.
        Add(next, 1);
        Add(_groups.GetValueOrDefault(group), -1);
        _groups[group] = next;
    }

    private static IEnumerable<Member> BoundMembersOf(Configuration? configuration) =>
        (configuration?.Members.ToArray() ?? []).Where(member => member.Incarnation.IsBound);

    // Members of the committed configuration, and members that only the newest configuration contains.
    private void Add(Configurations configurations, int change)
    {
        var (committed, newest) = configurations;
        foreach (var member in (committed ?? Configuration.Empty).Members)
        {
            Add(member, change);
        }

        foreach (var member in (newest ?? Configuration.Empty).Members)
        {
            if (committed?.Contains(member.Replica) != true)
            {
                Add(member, change);
            }
        }
    }

    private void Add(Member member, int change)
    {
        if (!_stores.TryGetValue(member.Store, out var named))
        {
            named = [];
            _stores.Add(member.Store, named);
        }

        var place = named.FindIndex(one => one.Incarnation == member.Incarnation
            && string.Equals(one.Address, member.Address, StringComparison.Ordinal));
        var count = change + (place < 0 ? 0 : named[place].Count);
        if (place < 0)
        {
            named.Add(new Named(member.Incarnation, member.Address, count));
        }
        else if (count > 0)
        {
            named[place] = named[place] with { Count = count };
        }
        else
        {
            named.RemoveAt(place);
        }

        if (named.Count == 0)
        {
            _stores.Remove(member.Store);
        }
    }

    private readonly record struct Configurations(Configuration? Committed, Configuration? Newest);

    private readonly record struct Named(Incarnation Incarnation, string? Address, int Count);
}
