using Sampan.Engine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Regions;

/// <summary>The state machine of a region, which reports its commands to the checker.</summary>
internal sealed class SimulatedRegion : IPartMachine
{
    private readonly GroupId _region;
    private readonly DurableRegion _machine;
    private readonly IRegionStorage _storage;
    private readonly RegionKeys _keys;
    private readonly RegionChecker _checker;
    private readonly ReadContext _read = new();

    /// <summary>Opens a region in this storage.</summary>
    public SimulatedRegion(GroupId region, DurableRegion machine, IRegionStorage storage, RegionChecker checker)
    {
        _region = region;
        _machine = machine;
        _storage = storage;
        _keys = new RegionKeys(region);
        _checker = checker;
    }

    /// <inheritdoc/>
    public ulong AppliedIndex => _machine.AppliedIndex;

    /// <inheritdoc/>
    public ulong DurableIndex => _machine.DurableIndex;

    /// <summary>Whether the log is compacted to the durable state, without snapshots.</summary>
    public required bool ReplacesSnapshots { get; init; }

    /// <summary>The range, the version and the open move.</summary>
    public RegionReport Report => _machine.Report;

    /// <summary>What needs a command after some time.</summary>
    public RegionDeadlines Deadlines => _machine.Deadlines;

    /// <summary>Only some replicas of a region have the view of a backup or a snapshot.</summary>
    public bool IsCompared(ReadOnlyMemory<byte> query) =>
        RegionFormat.SplitQuery(query).Kind is not (RegionQueryKind.ScanBackup or RegionQueryKind.ScanView);

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        var version = Report.Version;
        var applied = _machine.Apply(context, commands);
        for (var i = 0; i < commands.Length; i++)
        {
            _checker.Applied(_region, commands[i], context.ResultOf(i));
        }

        if (Report.Version != version)
        {
            _checker.Changed(_region, Report);
            CheckKeys();
        }

        return applied;
    }

    /// <summary>Answers at once. Other threads would answer from the same frozen view.</summary>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        _read.Begin(context.Applied);
        _machine.Read(_read, query);
        using var view = _read.View as IAnswer;
        context.Return(view?.ReadAnswer() ?? default);
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => _machine.BeginSnapshot();

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot) => _machine.Install(snapshot);

    // A key outside of the range would be read when the range returns.
    private void CheckKeys()
    {
        using var view = _storage.Freeze();
        using var cursor = view.Scan(_keys.Range(Base.KeyRange.All));
        while (cursor.Next())
        {
            var key = RegionKeys.KeyOf(cursor.Key);
            if (Report.Range is not { } range || !range.Contains(key.Span))
            {
                RegionChecker.Fail(
                    "I-85", _region, $"its storage has the key {new Bytes(key)}, which is not in its range");
            }
        }
    }
}
