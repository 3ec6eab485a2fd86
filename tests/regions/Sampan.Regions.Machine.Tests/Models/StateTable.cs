using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Testing.Regions;

namespace Sampan.Regions.Machine.Tests.Models;

/// <summary>
/// All states that one region reaches in a model, and the effect of each command on them. The real state machine
/// computes an effect once, which makes an exhaustive search fast. Each state passes through a snapshot.
/// </summary>
internal sealed class StateTable
{
    private readonly GroupId _region;
    private readonly byte[][] _keys;
    private readonly int _regions;
    private readonly List<KnownState> _states = [];
    private readonly Dictionary<string, int> _numbers = new(StringComparer.Ordinal);
    private readonly Dictionary<(int State, int Entry, long Ticks), (int Next, byte[] Result)> _effects = [];

    /// <summary>The first state has a session, and all keys or none.</summary>
    public StateTable(int region, int regions, byte[][] keys)
    {
        _region = IdOf(region);
        _regions = regions;
        _keys = keys;
        var machine = new RegionMachine(_region, new SimulatedRegionStorage(), hasAllKeys: region == 0);
        Apply(machine, index: 1, RequestFormat.EncodeOpen(), timeTicks: 0);
        Number(machine);
    }

    public KnownState this[int state] => _states[state];

    public int Count => _states.Count;

    public static GroupId IdOf(int region) => new((ulong)region + 1);

    /// <summary>Returns the state after a command, and the result.</summary>
    public (int Next, byte[] Result) Apply(int state, int entry, ReadOnlyMemory<byte> command, long timeTicks = 0)
    {
        if (!_effects.TryGetValue((state, entry, timeTicks), out var effect))
        {
            var machine = Restore(_states[state]);
            var result = Apply(machine, index: 3, command, timeTicks);
            effect = (Number(machine), result);
            _effects.Add((state, entry, timeTicks), effect);
        }

        return effect;
    }

    private static byte[] Apply(RegionMachine machine, ulong index, ReadOnlyMemory<byte> command, long timeTicks)
    {
        var context = new ApplyContext();
        context.Begin(index, timeTicks);
        context.Add(isResultWanted: true);
        machine.Apply(context, [new Command(new LogId(1, index), timeTicks, command)]);
        return context.ResultOf(0).ToArray();
    }

    private RegionMachine Restore(KnownState state)
    {
        var machine = new RegionMachine(_region, new SimulatedRegionStorage(), hasAllKeys: false);
        machine.Install(new MemorySnapshot(state.Snapshot, index: 2));
        return machine;
    }

    private int Number(RegionMachine machine)
    {
        var snapshot = MemorySnapshot.Of(machine).Bytes;
        var text = Convert.ToBase64String(snapshot);
        if (!_numbers.TryGetValue(text, out var number))
        {
            number = _states.Count;
            _numbers.Add(text, number);
            _states.Add(Describe(machine, snapshot));
        }

        // The snapshot has all that the machine had.
        Assert.Equal(machine.Report.Version, _states[number].Report.Version);
        Assert.Equal(machine.Report.Move is null, _states[number].Report.Move is null);
        return number;
    }

    private KnownState Describe(RegionMachine before, byte[] snapshot)
    {
        var storage = new SimulatedRegionStorage();
        var machine = new RegionMachine(_region, storage, hasAllKeys: false);
        machine.Install(new MemorySnapshot(snapshot, index: 2));
        Assert.Equal(before.Report.Move is null, machine.Report.Move is null);
        var keys = new RegionKeys(_region);
        var context = new ReadContext();
        machine.Read(context, RegionFormat.ReadChunk());
        using var view = Assert.IsType<Reads.RegionView>(context.View);
        return new KnownState
        {
            Snapshot = snapshot,
            Report = machine.Report,
            Ingest = machine.Report.Move is null ? default(Memory<byte>?) : view.Answer(),
            Outcomes = [.. Enumerable.Range(0, _regions).Select(source => OutcomeOf(storage, keys, source))],
            Served = [.. _keys.Select(key => Get(machine, key))],
            Stored =
            [
                .. _keys.Select(key => storage.TryRead(keys.Key(key), out var stored)
                    ? TestRegion.Text(StoredValue.Decode(stored).Value)
                    : null),
            ],
        };
    }

    private static string? Get(RegionMachine machine, byte[] key)
    {
        var context = new ReadContext();
        machine.Read(context, RegionFormat.Get(key));
        using var view = Assert.IsType<Reads.RegionView>(context.View);
        var result = TestRegion.Decode(view.Answer());
        return result.Status == RegionStatus.Done ? TestRegion.Text(result.Found[0].Value) : null;
    }

    private static MoveOutcome? OutcomeOf(SimulatedRegionStorage storage, RegionKeys keys, int source) =>
        storage.TryRead(keys.Outcome(IdOf(source)), out var stored)
            ? MoveOutcome.ReadFrom(stored)
            : null;
}
