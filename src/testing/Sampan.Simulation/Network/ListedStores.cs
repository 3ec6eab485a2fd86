using Sampan.Base;
using Sampan.Model;

namespace Sampan.Simulation.Network;

/// <summary>
/// The stores that each store has in its settings: all that share a first group with it, one more, and others at
/// random. It learns the addresses of the rest from configurations and from the stores themselves. In some runs the
/// stores report no addresses; then all are in the settings.
/// </summary>
internal sealed class ListedStores
{
    private readonly HashSet<(StoreId By, StoreId Store)> _listed = [];

    /// <summary>Draws the settings.</summary>
    public ListedStores(IReadOnlyList<StoreId> stores, IReadOnlyCollection<Configuration> initial, Prng prng)
    {
        HaveAddresses = prng.Chance(3, 4);
        for (var i = 0; i < stores.Count; i++)
        {
            foreach (var store in stores)
            {
                var by = stores[i];
                var isNeeded = !HaveAddresses || store == stores[(i + 1) % stores.Count]
                    || initial.Any(one => SimulationWorld.IsMember(one, by) && SimulationWorld.IsMember(one, store));
                if (store != by && (isNeeded || prng.Chance(1, 4)))
                {
                    _listed.Add((by, store));
                }
            }
        }
    }

    /// <summary>Whether stores report their addresses.</summary>
    public bool HaveAddresses { get; }

    /// <summary>The address of a store.</summary>
    public static string AddressOf(StoreId store) => $"store-{store}:1";

    /// <summary>Whether a store is in the settings of another one.</summary>
    public bool Contains(StoreId by, StoreId store) => _listed.Contains((by, store));
}
