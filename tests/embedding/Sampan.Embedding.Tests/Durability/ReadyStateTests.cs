using Sampan.Durability;
using Sampan.Machine;
using Sampan.Simulation;
using static Sampan.Embedding.Tests.Durability.ReadyStates;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Purpose: each ready state keeps the contract of a state on disk.</summary>
public abstract class ReadyStateTests<TState> : IDisposable
    where TState : class, ISums, new()
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-ready-").FullName;

    public void Dispose()
    {
        Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void A_refused_command_is_undone_and_only_a_commit_is_kept()
    {
        using (var state = Open("state"))
        {
            Set(state, "a", 1);
            state.Commit([(0, [1])]);
            Set(state, "a", 2);
            state.BeginCommand();
            state["a"] = state["b"] = 3;
            state.UndoCommand();
            Assert.Equal((2, 0), (state["a"], state["b"]));
            Assert.Throws<InvalidOperationException>(() => state["a"] = 4);
        }

        using var again = Open("state");
        Assert.Equal(1, again["a"]);
    }

    [Fact]
    public void Records_are_replaced_deleted_and_found_by_any_key()
    {
        using var state = Open("state");
        var indexed = (IIndexedState)state;
        Set(state, "a", 1);
        state.Commit([(long.MaxValue, [1]), (0, [2]), (-1, [3]), (long.MinValue, [4]), (256, [5]), (1, [6])]);
        state.Commit([(1, null), (0, [7]), (99, null)]);
        Assert.Equal([4, 3, 7, 5, 1], state.ReadRecords().OrderBy(record => record.Key).Select(one => one.Value[0]));
        Assert.Equal([3], indexed.ReadRecord(-1));
        Assert.Null(indexed.ReadRecord(1));
    }

    [Fact]
    public void A_checkpoint_and_a_digest_have_what_was_committed_when_they_began()
    {
        using var state = Open("state");
        Set(state, "a", 1);
        state.Commit([(0, [1])]);
        var complete = state.BeginCheckpoint(Path.Combine(_folder, "copy"));
        var digest = ((IColumnDigests)state).BeginDigest();
        Set(state, "a", 2);
        var uncommitted = ((IColumnDigests)state).TryDigest()!;
        state.Commit([(0, [2])]);
        complete(default);
        using var copy = Open("copy");
        Assert.Equal(1, copy["a"]);
        Assert.Equal([1], Assert.Single(copy.ReadRecords()).Value);

        // Records are no part of a digest.
        copy.Commit([(5, [5])]);
        var frozen = digest(default);
        Assert.Equal(frozen.Bytes.ToArray(), ((IColumnDigests)copy).TryDigest()!.Bytes.ToArray());
        Assert.NotNull(frozen.FindDifference(uncommitted.Bytes.Span));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Commands_are_atomic_and_a_new_member_gets_all_IDs_behind_their_expansion()
    {
        await using var cluster = await TestCluster.StartAsync(1, all => all.AddGroup<TState>(1).Command<Add>("add"));
        var group = cluster.Group<TState>(1);
        var commands = Enumerable.Range(1, 150).Select(number =>
            (Add: new Add("a", 1, Padding: 1 << 20), Id: new CommandId($"{number}", TimeSpan.FromDays(1)))).ToArray();
        foreach (var (add, id) in commands)
        {
            await group.ProposeAsync(add, id);
        }

        await Assert.ThrowsAsync<CommandException>(() => group.ProposeAsync(new Add("a", -1000)).AsTask());
        cluster.Kill(1);
        await cluster.StartAsync(1);
        var added = await cluster.AddStoreAsync();
        await cluster.Group<TState>(1).AddMemberAsync(added);
        Assert.Equal("7", (await cluster.Group<TState>(added).ProposeAsync(commands[6].Add, commands[6].Id)).Trim());
        Assert.Equal(150, await cluster.Group<TState>(added).ReadAsync(state => state["a"]));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void The_simulator_accepts_correct_commands_and_finds_a_random_value()
    {
        var commands = new CommandSet<TState>().Command<Add>("add").Command<Draw>("draw");
        StateSimulation.Run(commands, random => new Add($"{random.NextBelow(3)}", random.NextBelow(9) - 4), seeds: 1);
        var failure = Assert.Throws<SimulationFailedException>(() => StateSimulation.Run(commands, _ => new Draw()));
        Assert.Contains("\"draw\" {} is not deterministic", failure.Message);
    }

    private static void Set(TState state, string name, long value)
    {
        state.BeginCommand();
        state[name] = value;
        state.KeepCommand();
    }

    private TState Open(string name)
    {
        var state = new TState();
        var directory = Directory.CreateDirectory(Path.Combine(_folder, name)).FullName;
        state.Open(new() { Directory = directory, Group = 1, Services = new NoServices() });
        return state;
    }
}
