using Sampan.Model;

namespace Sampan.Transport.Streams;

/// <summary>
/// Passes on the addresses that groups report for stores, except those that another store has taken over. A group can
/// name a replaced store for a long time, and each connection to its successor would be refused. Any thread.
/// </summary>
/// <param name="own">The address of this store, if it has one.</param>
/// <param name="use">Gets the addresses at which to connect to a store.</param>
internal sealed class ReportedAddresses(string? own, Action<StoreId, StoreAddress[]> use)
{
    // Guards the fields below, and keeps the calls of the action in order.
    private readonly Lock _gate = new();
    private readonly Dictionary<StoreId, StoreAddress[]> _reported = [];
    private Member[] _members = [];

    /// <summary>Sets the addresses of a store.</summary>
    public void Report(StoreId store, IEnumerable<string> addresses)
    {
        lock (_gate)
        {
            _reported[store] = [.. Parse(addresses).Except(Parse([own]))];
            Use(store);
        }
    }

    /// <summary>Sets the members of the cluster. Their addresses are not used for stores that are no members.</summary>
    public void SetMembers(Member[] members)
    {
        lock (_gate)
        {
            _members = members;
            foreach (var store in _reported.Keys)
            {
                Use(store);
            }
        }
    }

    private static IEnumerable<StoreAddress> Parse(IEnumerable<string?> texts)
    {
        foreach (var text in texts.OfType<string>())
        {
            if (StoreAddress.TryParse(text, out var address))
            {
                yield return address;
            }
        }
    }

    private void Use(StoreId store)
    {
        var owners = Array.Exists(_members, member => member.Store == store) ? [] : _members;
        use(store, [.. _reported[store].Except(Parse(owners.Select(member => member.Address)))]);
    }
}
