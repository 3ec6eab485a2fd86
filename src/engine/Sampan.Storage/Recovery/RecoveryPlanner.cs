using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;

namespace Sampan.Storage.Recovery;

/// <summary>
/// Creates the plan of a recovery: decides for each group whether it can be recovered. Does not access files.
/// </summary>
internal sealed class RecoveryPlanner
{
    private readonly StoreIdentity _identity;
    private readonly Predicate<RecoveredGroup> _hasState;
    private readonly IReadOnlySet<GroupId>? _wanted;

    /// <summary>Creates a planner for a store; see <see cref="RecoveryPlan.Make"/>.</summary>
    public RecoveryPlanner(
        StoreIdentity identity, Predicate<RecoveredGroup> hasState, IReadOnlySet<GroupId>? wanted)
    {
        _identity = identity;
        _hasState = hasState;
        _wanted = wanted;
    }

    /// <summary>Creates the plan.</summary>
    public RecoveryPlan Make(IReadOnlyList<RecoveredGroup> groups, IReadOnlyList<StoreRecord> records)
    {
        var present = groups.Where(group => group.Replica != ReplicaId.None).OrderBy(group => group.Group).ToArray();
        var judged = present.Select(Classify).ToArray();
        var refusals = new List<string>(RefusalsOfWanted(groups));
        refusals.AddRange(judged.Where(group => group.Outcome == RecoveryOutcome.Refused).Select(
            group => group.Refusal));
        if (present.Length == 0 && refusals.Count == 0)
        {
            refusals.Add($"store {_identity.Store} has no replica of any group: there is nothing to recover");
        }

        var isNeeded = refusals.Count == 0
            && Array.Exists(judged, group => group.Outcome == RecoveryOutcome.Recovered);
        var generation = HighestGeneration(present, records) + (isNeeded ? 1UL : 0);
        var written = isNeeded ? RecordsOf(generation, _identity.Incarnation, records, survivors: []) : [];
        return new RecoveryPlan(_identity, generation, judged, refusals, written);
    }

    /// <summary>Describes the store for the other survivors.</summary>
    public Survivor Describe(IReadOnlyList<RecoveredGroup> groups, IReadOnlyList<StoreRecord> records)
    {
        var present = groups.Where(group => group.Replica != ReplicaId.None).OrderBy(group => group.Group).ToArray();
        var replicas = present.Select(Classify).Select(group => new SurvivingReplica
        {
            Group = group.Found.Group,
            Self = new Member(group.Found.Replica, _identity.Store, _identity.Incarnation, Member.DefaultPriority),
            Last = group.Last,
            Term = group.Term,
            IsUsable = RefusalOf(group.Found, group.Configuration.Configuration) is null,
            Members = group.Configuration.Configuration,
        });
        var last = records.LastOrDefault(record => record.Kind == StoreRecordKind.RecoveryGeneration);
        return new(_identity, HighestGeneration(present, records), last?.Incarnation ?? default, [.. replicas]);
    }

    private RecoveryOfGroup Classify(RecoveredGroup found)
    {
        var newest = NewestOf(found);
        var isWanted = _wanted?.Contains(found.Group) != false;
        var refusal = isWanted && !IsAlone(found, newest.Configuration) ? RefusalOf(found, newest.Configuration) : null;
        return new RecoveryOfGroup
        {
            Found = found,
            Configuration = newest,
            Refusal = refusal ?? string.Empty,
            Outcome = !isWanted ? RecoveryOutcome.LeftOut
                : IsAlone(found, newest.Configuration) ? RecoveryOutcome.Alone
                : refusal is not null ? RecoveryOutcome.Refused
                : RecoveryOutcome.Recovered,
        };
    }

    // Uncommitted configurations are included, as for quorums: the newest one is in effect (I-14).
    private static ConfigurationEntry NewestOf(RecoveredGroup found)
    {
        var newest = new ConfigurationEntry(0, found.Bootstrap ?? Configuration.Empty);
        foreach (var entry in found.Snapshots.Select(mark => mark.Configuration).Concat(found.Configurations))
        {
            newest = entry.Index >= newest.Index && entry.Configuration.Members.Length > 0 ? entry : newest;
        }

        return newest;
    }

    private bool IsAlone(RecoveredGroup found, Configuration newest) =>
        !newest.IsJoint && newest.Learners.IsEmpty && newest.Voters.Length == 1
        && newest.TryGetMember(found.Replica, out var own) && !IsForeign(own);

    private bool IsForeign(Member own) => own.Store != _identity.Store
        || (own.Incarnation.IsBound && own.Incarnation != _identity.Incarnation);

    private string? RefusalOf(RecoveredGroup found, Configuration newest)
    {
        var replica = $"replica {found.Replica} of group {found.Group}";
        if (newest.Members.IsEmpty)
        {
            return $"{replica} was created here, but never received the group's configuration: it has no data to "
                + "keep";
        }

        if (!newest.TryGetMember(found.Replica, out var own))
        {
            return $"{replica} was removed from the group ({newest}): the others have decided without it since "
                + "then, so its data is not the state of the group";
        }

        if (IsForeign(own))
        {
            return $"{replica} belongs to another data directory (store {own.Store}, incarnation {own.Incarnation}) "
                + "than this one: this store lost its data, and was never accepted as a member again";
        }

        if (!own.Incarnation.IsBound && !found.IsAdmitted && found.Bootstrap is not null)
        {
            return $"{replica} was never activated: too few of the other initial members had recorded this store";
        }

        if (found.LastIndex == 0)
        {
            return $"{replica} holds no entry, so there is no data to keep; start again with empty data directories";
        }

        return _hasState(found)
            ? null
            : $"{replica} has no intact snapshot, and its log starts after index {found.Base.Index}: its state "
                + "cannot be restored";
    }

    private IEnumerable<string> RefusalsOfWanted(IReadOnlyList<RecoveredGroup> groups)
    {
        foreach (var wanted in (_wanted ?? new HashSet<GroupId>()).Order())
        {
            var found = groups.FirstOrDefault(group => group.Group == wanted);
            if (found is null)
            {
                yield return $"group {wanted} never had a replica on store {_identity.Store}";
            }
            else if (found.Replica == ReplicaId.None)
            {
                yield return $"group {wanted} was removed from store {_identity.Store}: replicas up to "
                    + $"{found.Tombstone} were permanently deleted, with their data";
            }
        }
    }

    private static ulong HighestGeneration(
        IEnumerable<RecoveredGroup> present, IReadOnlyList<StoreRecord> records)
    {
        var highest = 0UL;
        foreach (var record in records)
        {
            highest = Math.Max(highest, record.RecoveryGeneration);
        }

        foreach (var group in present)
        {
            highest = Math.Max(highest, group.Bootstrap?.RecoveryGeneration ?? 0);
            foreach (var entry in group.Snapshots.Select(mark => mark.Configuration).Concat(group.Configurations))
            {
                highest = Math.Max(highest, entry.Configuration.RecoveryGeneration);
            }
        }

        return highest;
    }

    /// <summary>
    /// Returns the records that exclude all other stores than the survivors. The generation is first. If several
    /// batches are needed, no group is recovered before the store has its new generation.
    /// </summary>
    public static List<StoreRecord> RecordsOf(
        ulong generation, Incarnation by, IReadOnlyList<StoreRecord> records, IReadOnlyList<StoreId> survivors)
    {
        var written = new List<StoreRecord>
        {
            new()
            {
                Kind = StoreRecordKind.RecoveryGeneration,
                RecoveryGeneration = generation,
                Incarnation = by,
            },
        };
        foreach (var record in records)
        {
            if (record.Kind == StoreRecordKind.PeerIncarnation && record.Incarnation.IsBound
                && !survivors.Contains(record.Peer))
            {
                written.Add(record with { Incarnation = Incarnation.Unbound });
            }
        }

        return written;
    }
}
