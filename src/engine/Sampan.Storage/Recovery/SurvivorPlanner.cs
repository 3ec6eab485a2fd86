using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Recovery;

/// <summary>Creates one store's part of a recovery from several survivors. Does not access files.</summary>
/// <param name="survivors">The descriptions.</param>
/// <param name="present">The store as it is now.</param>
internal sealed class SurvivorPlanner(SurvivorGroups survivors, Survivor present)
{
    private readonly Incarnation _hash = SurvivorText.HashOf(survivors.All);
    private readonly ulong _generation = survivors.All.Max(one => one.Generation) + 1;

    private StoreId Self => present.Identity.Store;

    private bool HasBegun => present.Generation == _generation && present.RecoveredBy == _hash;

    /// <summary>Creates the plan from the groups and the records in the log of the store.</summary>
    public RecoveryPlan Make(IReadOnlyList<RecoveryOfGroup> groups, IReadOnlyList<StoreRecord> records)
    {
        if (FindRefusal() is { } refusal)
        {
            return new RecoveryPlan(present.Identity, present.Generation, [], [refusal], []);
        }

        var decided = survivors.All.SelectMany(one => one.Replicas).GroupBy(one => one.Group)
            .ToDictionary(group => group.Key, Succession.Decide);
        string[] refusals = [.. decided.Keys.Order().Select(id => RefusalOf(id, decided[id])).OfType<string>()];
        var planned = groups.Select(group => Plan(group, decided.GetValueOrDefault(group.Found.Group))).ToArray();
        var stores = survivors.All.Select(one => one.Identity.Store).Order().ToArray();
        StoreRecord[] written =
        [
            .. HasBegun ? [] : RecoveryPlanner.RecordsOf(_generation, _hash, records, stores),
            .. from one in planned
               where one.Outcome == RecoveryOutcome.Deleted
               select new StoreRecord
               {
                   Kind = StoreRecordKind.Tombstone, Group = one.Found.Group, Replica = one.Found.Replica,
               },
        ];
        return new RecoveryPlan(present.Identity, _generation, planned, refusals, written) { Survivors = stores };
    }

    private string? FindRefusal()
    {
        var all = survivors.All;
        if (all.FirstOrDefault(one => one.Identity.ClusterId != present.Identity.ClusterId) is { } foreign)
        {
            return $"the description of store {foreign.Identity.Store} is of cluster {foreign.Identity.ClusterId:x16}, "
                + $"but this data directory belongs to cluster {present.Identity.ClusterId:x16}";
        }

        if (all.CountBy(one => one.Identity.Store).FirstOrDefault(one => one.Value > 1) is { Value: > 1 } twice)
        {
            return $"store {twice.Key} has {twice.Value} descriptions; pass one for each survivor";
        }

        if (all.FirstOrDefault(one => one.Identity == present.Identity) is not { } own)
        {
            return $"no description is of this data directory (store {Self}); pass those of all survivors, including "
                + "this one";
        }

        // Logs of different generations can have committed different entries at one index.
        var odd = all.FirstOrDefault(one => one.Generation != own.Generation || one.RecoveredBy != own.RecoveredBy);
        if (odd is not null)
        {
            return $"store {odd.Identity.Store} (recovery generation {odd.Generation}) and store {Self} (recovery "
                + $"generation {own.Generation}) have not taken part in the same recoveries. Complete the earlier "
                + "recovery with its descriptions, or return to the copies of the data directories";
        }

        return HasBegun || SurvivorText.HashOf([own]) == SurvivorText.HashOf([present])
            ? null
            : $"store {Self} has changed since its description. Describe it again, and use the new description on all "
                + "survivors. A survivor that is already recovered needs the copy of its data directory";
    }

    private string? RefusalOf(GroupId group, Succession? succession)
    {
        if (succession is null)
        {
            return survivors.IsRescued(group) ? null : $"no survivor has a usable replica of group {group}";
        }

        var stores = survivors.All.Select(one => one.Identity.Store);
        return survivors.IsOnAll(group) && stores.Where(store => !succession.Keeps(store)).ToArray() is [var first, ..]
            ? $"store {first} cannot follow store {succession.Source.Self.Store} in group {group}. If the survivors "
                + $"are a majority, start them without a recovery. Otherwise, store {first} is not a member of that "
                + "group, or its replica is damaged: recover without it"
            : null;
    }

    private RecoveryOfGroup Plan(RecoveryOfGroup group, Succession? succession)
    {
        var described = succession?.All.FirstOrDefault(one => one.Self.Store == Self);
        var isAsDescribed = described?.Self.Replica == group.Found.Replica && described.Last == group.Last;
        var planned = group with { Refusal = string.Empty, Succession = succession };
        return succession switch
        {
            null => planned with { Outcome = HasBegun ? RecoveryOutcome.Done : RecoveryOutcome.LeftOut },
            _ when !isAsDescribed => planned with { Outcome = RecoveryOutcome.Done },
            { OmitsNewest: true } when survivors.IsRescued(group.Found.Group) =>
                planned with { Outcome = RecoveryOutcome.LeftOut },
            _ when succession.Source.Self.Store == Self => planned with { Outcome = RecoveryOutcome.Recovered },
            _ when succession.Keeps(Self) => planned with { Outcome = RecoveryOutcome.Follows },
            _ => planned with { Outcome = RecoveryOutcome.Deleted },
        };
    }
}
