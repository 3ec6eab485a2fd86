using Sampan.GroupAccess;
using Sampan.Hosting.Tests;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: a program uses groups of which its store has no replica.</summary>
[Trait("Level", "Slow")]
public sealed class RemoteGroupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-remote-").FullName;
    private readonly Dictionary<ulong, string> _addresses = FreePorts.Take(2)
        .Select((setting, index) => (Store: (ulong)index + 1, setting.Value))
        .ToDictionary(one => one.Store, one => one.Value ?? string.Empty);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_store_without_a_replica_sends_commands_and_reads_to_another_one()
    {
        await using var one = await StartAsync(1);
        await using var two = await StartAsync(2);
        var local = new LocalChannel(new GroupId(7), one.Host);
        var remote = new LocalChannel(new GroupId(7), two.Host);

        // The only founder creates the group when the other store has answered.
        await one.Host.WaitForReplicaAsync(new GroupId(7), CancellationToken.None);
        var status = local.Group.Status;
        while (!status.IsLeader)
        {
            status = await local.Group.WaitForChangeAsync(status, CancellationToken.None);
        }

        // Without a session, a command whose connection was replaced can still take effect, also after its retry.
        var unknown = 0;
        foreach (var channel in new[] { remote, local, remote })
        {
            unknown += (await SendAsync(() => channel.ProposeAsync("x"u8.ToArray(), term: null, default))).Lost;
        }

        foreach (var channel in new[] { remote, local })
        {
            var (read, _) = await SendAsync(() => channel.ReadAsync(default, ReadConsistency.Linearizable, default));
            Assert.InRange(Assert.Single(read.Answer.ToArray()), 3, 3 + unknown);
        }

        await Assert.ThrowsAsync<RaftException>(
            async () => await remote.ProposeAsync("x"u8.ToArray(), term: 1, CancellationToken.None));
    }

    // Repeats a request while the stores connect, and counts the attempts that lost their connection.
    private static async Task<(T Result, int Lost)> SendAsync<T>(Func<ValueTask<T>> send)
    {
        for (var lost = 0; ; await Task.Yield())
        {
            try
            {
                return (await send(), lost);
            }
            catch (RaftException exception) when (exception.Code == RaftErrorCode.Unavailable)
            {
                Assert.Equal(RequestOutcome.NotApplied, exception.Outcome);
            }
            catch (RaftException exception) when (exception.Code == RaftErrorCode.ConnectionLost)
            {
                lost++;
            }
        }
    }

    private Task<SampanStore> StartAsync(ulong store) => SampanStore.StartAsync(
        new SampanOptions
        {
            Store = store,
            Stores = _addresses,
            Founders = [1],
            DataPath = Path.Combine(_folder, $"{store}"),
            ElectionTimeout = TimeSpan.FromMilliseconds(500),
            RequestTimeout = TimeSpan.FromMinutes(1),
        },
        groups => groups.Add(new Range()));

    private sealed class Range() : GroupRange(7, 7, new Counts(), isDynamic: false)
    {
        public override IReadOnlyList<StoreId> StoresOf(GroupId group) => [new StoreId(1)];

        public override RaftException? ObjectionTo(ReadOnlySpan<byte> request, bool isCommand) => null;
    }

    private sealed class Counts : IStateMachineFactory
    {
        public IStateMachine Create(GroupId group) => new Count();

        public void Delete(GroupId group)
        {
        }
    }

    // Counts commands, and answers with a view.
    private sealed class Count : IStateMachine
    {
        private byte _count;

        public ulong AppliedIndex => 0;

        public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
        {
            _count += (byte)commands.Length;
            return commands.Length;
        }

        public void Read(ReadContext context, ReadOnlyMemory<byte> query) => context.Return(new View(_count));

        public ISnapshotWriter BeginSnapshot() =>
            throw new InvalidOperationException("three commands need no snapshot");

        public void Install(ISnapshotSource snapshot) =>
            throw new InvalidOperationException("the group has no other member that could send one");
    }

    private sealed class View(byte count) : IAnswer
    {
        public ReadOnlyMemory<byte> ReadAnswer() => new[] { count };

        public void Dispose()
        {
        }
    }
}
