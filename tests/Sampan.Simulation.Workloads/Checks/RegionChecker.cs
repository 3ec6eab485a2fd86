using System.Diagnostics.CodeAnalysis;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Simulation.Regions;
using Sampan.Simulation.Transactions;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Knows which region owns each key, and checks each command against it (I-19, I-86 to I-88). The first replica that
/// applies a command reports it. An agent sends the next entry of a move after that, so the order is that of the
/// effects.
/// </summary>
internal sealed class RegionChecker
{
    private readonly Dictionary<GroupId, Region> _regions = [];
    private readonly Owner[] _owners;
    private readonly Dictionary<string, Owner> _byKey;
    private readonly Dictionary<(GroupId Target, GroupId Source, ulong Move), MoveOutcome> _outcomes = [];
    private readonly HashSet<(GroupId Region, ulong Session, ulong Sequence)> _executed = [];
    private readonly List<RegionRoute> _reports = [];

    /// <summary>The first region owns all keys.</summary>
    public RegionChecker(GroupId first)
    {
        _owners = [.. ClientKeys.All.Select(key => new Owner((Bytes)key, first))];
        _byKey = _owners.ToDictionary(owner => owner.Key.ToString(), StringComparer.Ordinal);
        _reports.Add(new RegionRoute(first, KeyRange.All, Version: 1));
    }

    /// <summary>All states that regions have reported, in their order.</summary>
    public IReadOnlyList<RegionRoute> Reports => _reports;

    /// <summary>The number of chunks that have moved.</summary>
    public int Moves { get; private set; }

    /// <summary>The number of complete backups that were checked.</summary>
    public int Backups { get; set; }

    /// <summary>The number of keys that a client has seen expire.</summary>
    public int Expiries { get; set; }

    /// <summary>What has happened to writes across regions.</summary>
    public TransactionCounts Transactions { get; } = new();

    /// <summary>The keys to which many writes add.</summary>
    public BusyKeys Busy { get; } = new();

    /// <summary>Whether a move is open.</summary>
    public bool HasOpenMove => _regions.Values.Any(region => region.Move is not null);

    /// <summary>Whether a region has an open move.</summary>
    public bool IsMoving(GroupId region) => _regions.GetValueOrDefault(region)?.Move is not null;

    /// <summary>The region that owns a key.</summary>
    public GroupId OwnerOf(string key) => _byKey[key].Region;

    /// <summary>A replica has applied a command.</summary>
    public void Applied(GroupId id, in Command command, ReadOnlyMemory<byte> bytes)
    {
        if (!_regions.TryGetValue(id, out var region))
        {
            _regions.Add(id, region = new Region());
        }

        if (command.Position.Index <= region.LastIndex)
        {
            return;
        }

        region.LastIndex = command.Position.Index;
        if (!RequestFormat.TryReadCommand(command.Payload.Span, out var position)
            || RegionResult.TryDecode(bytes) is not { } result)
        {
            return;
        }

        var part = command.Payload[^RequestFormat.NamedPartOf(command.Payload.Span).Length..];
        if (RegionFormat.KindOf(part.Span) is not (> 0 and var kind))
        {
            return;
        }

        var body = RegionFormat.BodyOf(part);
        switch ((RegionCommandKind)kind)
        {
            case RegionCommandKind.Write or RegionCommandKind.WriteEach or RegionCommandKind.WriteExpiring:
                Written(id, region, position, command.Payload, result);
                break;
            case var steps when RegionFormat.HasSteps(steps)
                && _executed.Add((id, position.Session, position.Sequence)):
                Stepped(id, region, command, result);
                break;
            case RegionCommandKind.ReserveForRead when result.Status == RegionStatus.Done:
                Transactions.Add(TransactionEvent.ReadReserved);
                break;
            case RegionCommandKind.PrepareMove when result.Status == RegionStatus.Done:
                region.Move = result.Region?.Move;
                break;
            case RegionCommandKind.Ingest or RegionCommandKind.IngestRows
                when IngestEntry.TryRead(body, (RegionCommandKind)kind) is { } entry:
                var isMoved = result is { Status: RegionStatus.Done, Outcome.IsMoved: true };
                Transactions.Moved(isMoved ? entry.Unfinished : null);
                Decided(id, entry.Source, entry.Version, result);
                break;
            case RegionCommandKind.AbortMove:
                var reader = new ByteReader(body);
                Decided(id, new GroupId(reader.UInt64()), reader.UInt64(), result);
                break;
            case RegionCommandKind.FinishMove when result is { Status: RegionStatus.Done, Region: { } report }:
                Finished(id, region, MoveOutcome.ReadFrom(body), report);
                break;
            default:
                break;
        }
    }

    /// <summary>A replica has another version.</summary>
    public void Changed(GroupId region, in RegionReport report) =>
        _reports.Add(new RegionRoute(region, report.Range, report.Version));

    /// <summary>Fails the run because an invariant is violated.</summary>
    [DoesNotReturn]
    public static void Fail(string invariant, GroupId region, string what) =>
        throw new SimulationFailedException($"region {RegionStores.GroupOf(region)}: {what} ({invariant})");

    // A repeated command has the same result, but took effect before.
    private void Written(
        GroupId id, Region region, in SessionPosition position, ReadOnlyMemory<byte> command, RegionResult all)
    {
        if (all.Status != RegionStatus.Done || !_executed.Add((id, position.Session, position.Sequence)))
        {
            return;
        }

        var isBatch = RegionFormat.SplitCommand(command).Kind == RegionCommandKind.WriteEach;
        var operations = RegionFormat.OperationsOf(command) ?? [];
        Busy.Commit(isBatch ? [] : operations, all.Revision);
        foreach (var (index, operation) in operations.Index())
        {
            if ((isBatch ? BatchFormat.ResultOfWrite(all, index) : all) is { Status: RegionStatus.Done } result)
            {
                Busy.Commit(isBatch ? [operation] : [], result.Revision);
                Executed(id, region, operation, result.Revision);
            }
        }
    }

    private void Stepped(GroupId id, Region region, in Command command, RegionResult all)
    {
        foreach (var (index, step) in (RegionFormat.StepsOf(command.Payload) ?? []).Index())
        {
            if (BatchFormat.ResultOfWrite(all, index) is not { } result)
            {
                continue;
            }

            Transactions.Executed(step, result, command.TimeTicks);
            Busy.Executed(step, result);
            if (result.Status == RegionStatus.Done && step.Kind != TransactionStepKind.Probe)
            {
                Array.ForEach(step.Operations, operation => Executed(id, region, operation, result.Revision));
            }
        }
    }

    private void Executed(GroupId id, Region region, WriteOperation operation, ulong revision)
    {
        foreach (var owner in _owners.Where(owner => operation.Keys.Contains(owner.Key.Span)))
        {
            if (owner.Region != id || region.Move?.Chunk.Contains(owner.Key.Span) == true)
            {
                Fail("I-87", id, $"it executed a write of {owner.Key}, which it does not serve");
            }

            if (revision < owner.Revision)
            {
                Fail("I-86", id, $"{owner.Key} has revision {revision} after {owner.Revision}");
            }

            owner.Revision = revision;
        }
    }

    private void Decided(GroupId target, GroupId source, ulong move, RegionResult result)
    {
        if (result.Outcome is not { } outcome || outcome.Move > move)
        {
            return;
        }

        if (outcome.Move < move)
        {
            Fail("I-88", target, $"it has decided about the move {source}/{move} by that of {outcome.Move}");
        }

        if (!_outcomes.TryAdd((target, source, move), outcome))
        {
            if (_outcomes[(target, source, move)] != outcome)
            {
                Fail("I-88", target, $"the outcome of the move {source}/{move} has changed to {outcome}");
            }

            return;
        }

        if (outcome.IsMoved)
        {
            Ingested(target, source, move, outcome.Version);
        }
    }

    private void Ingested(GroupId target, GroupId source, ulong move, ulong version)
    {
        var open = _regions.GetValueOrDefault(source)?.Move;
        if (open is not { } known || known.Version != move || known.Target != target)
        {
            Fail("I-19", target, $"it took the keys of the move {source}/{move}, which is not open");
            return;
        }

        if (_regions[target].Move is not null)
        {
            Fail("I-19", target, $"it took keys while its own move is open");
        }

        Moves++;
        foreach (var owner in _owners.Where(owner => known.Chunk.Contains(owner.Key.Span)))
        {
            if (owner.Region != source)
            {
                Fail("I-19", target, $"it took {owner.Key} from {source}, but {owner.Region} owns it");
            }

            (owner.Region, owner.Version) = (target, Rising(target, owner, version, isNewOwner: true));
        }
    }

    private void Finished(GroupId id, Region region, in MoveOutcome outcome, in RegionReport report)
    {
        if (region.Move is not { } move || !_outcomes.TryGetValue((move.Target, id, move.Version), out var decided)
            || decided != outcome)
        {
            Fail("I-88", id, $"it ended its move by {outcome}, which the target region did not decide");
            return;
        }

        region.Move = null;
        foreach (var owner in _owners)
        {
            var isInRange = report.Range is { } range && range.Contains(owner.Key.Span);
            if (isInRange != (owner.Region == id))
            {
                Fail("I-19", id, $"its range is {Describe(report.Range)}, but {owner.Region} owns {owner.Key}");
            }

            owner.Version = isInRange ? Rising(id, owner, report.Version, isNewOwner: false) : owner.Version;
        }
    }

    private static ulong Rising(GroupId region, Owner owner, ulong version, bool isNewOwner)
    {
        if (version < owner.Version || (isNewOwner && version == owner.Version))
        {
            Fail("I-86", region, $"{owner.Key} has version {version} after {owner.Version}");
        }

        return version;
    }

    private static string Describe(KeyRange? range) => range is not { } some ? "empty"
        : $"{new Bytes(some.Start)}..{(some.IsUnbounded ? string.Empty : new Bytes(some.End))}";

    private sealed class Region
    {
        public ulong LastIndex { get; set; }

        public OpenMove? Move { get; set; }
    }

    private sealed class Owner(Bytes key, GroupId region)
    {
        public Bytes Key => key;

        public GroupId Region { get; set; } = region;

        public ulong Version { get; set; } = 1;

        // Of the last write.
        public ulong Revision { get; set; }
    }
}
