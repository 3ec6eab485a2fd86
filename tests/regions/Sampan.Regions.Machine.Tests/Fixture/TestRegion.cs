using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Reads;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Testing.Regions;
using Sampan.TestSupport;

namespace Sampan.Regions.Machine.Tests.Fixture;

/// <summary>A region with a session, whose commands are applied one by one.</summary>
internal sealed class TestRegion
{
    private ulong _index;
    private ulong _sequence;

    public TestRegion(ulong id, bool hasAllKeys = false)
    {
        Id = new GroupId(id);
        Machine = new RegionMachine(Id, Storage, hasAllKeys);
        Session = RequestFormat.ReadOpened(Apply(RequestFormat.EncodeOpen()));
    }

    public GroupId Id { get; }

    public SimulatedRegionStorage Storage { get; } = new();

    public RegionMachine Machine { get; }

    public ulong Session { get; }

    /// <summary>All commands so far.</summary>
    public List<ReadOnlyMemory<byte>> Log { get; } = [];

    public long TimeTicks { get; set; }

    /// <summary>The state as the storage has it.</summary>
    public RegionState StoredState => Storage.TryRead(new RegionKeys(Id).State, out var stored)
        ? RegionState.Decode(stored)
        : throw new InvalidOperationException("The region has stored no state.");

    /// <summary>The stored command that lets only additions share keys.</summary>
    public static byte[] ShareKeys { get; } = ReadStored("region-6")[^1];

    /// <summary>Returns the snapshot and the commands in a folder of <c>tests/compatibility</c>.</summary>
    public static byte[][] ReadStored(string name) =>
    [
        .. File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "tests/compatibility", name, "region.txt"))
            .Where(line => !line.StartsWith('#')).Select(Convert.FromHexString),
    ];

    public static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    public static KeyRange Range(string start, string? end) =>
        end is null ? KeyRange.From(Bytes(start)) : KeyRange.Between(Bytes(start), Bytes(end));

    public byte[] Apply(ReadOnlyMemory<byte> command) => ApplyAll(command)[0];

    public byte[][] ApplyAll(params ReadOnlyMemory<byte>[] commands)
    {
        Log.AddRange(commands);
        var context = new ApplyContext();
        context.Begin(_index + (ulong)commands.Length, TimeTicks);
        var entries = new Command[commands.Length];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = new Command(new LogId(1, ++_index), TimeTicks, commands[i]);
            context.Add(isResultWanted: true);
        }

        Assert.Equal(commands.Length, Machine.Apply(context, entries));
        return [.. commands.Select((_, i) => context.ResultOf(i).ToArray())];
    }

    public RegionResult ApplyMove(ReadOnlyMemory<byte> command) => Decode(Apply(command));

    public ReadOnlyMemory<byte> Next(params WriteOperation[] operations) =>
        At(++_sequence, _sequence, operations);

    public ReadOnlyMemory<byte> At(ulong sequence, ulong unanswered, params WriteOperation[] operations)
    {
        var command = RegionFormat.Write(operations);
        RequestFormat.Place(command, new SessionPosition(Session, sequence, unanswered));
        return command;
    }

    public RegionResult Write(params WriteOperation[] operations) => Decode(Apply(Next(operations)));

    public RegionResult Put(string key, string value) => Write(WriteOperation.Put(Bytes(key), Bytes(value)));

    public string? Get(string key)
    {
        var result = Read(RegionFormat.Get(Bytes(key).Span));
        return result.Status != RegionStatus.Done ? result.Status.ToString()
            : result.Found[0].Revision == 0 ? null
            : Text(result.Found[0].Value);
    }

    public RegionResult Read(byte[] query) => Decode(Answer(query));

    public byte[] Answer(byte[] query)
    {
        using var view = View(query);
        return view.Answer();
    }

    public RegionView View(byte[] query)
    {
        var context = new ReadContext();
        Machine.Read(context, query);
        return Assert.IsType<RegionView>(context.View);
    }

    public RegionResult Prepare(TestRegion target, string start, string? end) =>
        ApplyMove(RegionFormat.PrepareMove(new OpenMove(target.Id, Machine.Report.Version, Range(start, end))));

    public ReadOnlyMemory<byte> IngestEntry() => Answer(RegionFormat.ReadChunk());

    public void MoveTo(TestRegion target, string start, string? end)
    {
        Assert.Equal(RegionStatus.Done, Prepare(target, start, end).Status);
        var outcome = Assert.NotNull(target.ApplyMove(IngestEntry()).Outcome);
        Assert.True(outcome.IsMoved);
        Assert.Equal(RegionStatus.Done, ApplyMove(RegionFormat.FinishMove(outcome)).Status);
    }

    public static RegionResult Decode(byte[] result) =>
        RegionResult.TryDecode(result) ?? throw new InvalidDataException(Convert.ToHexString(result));
}
