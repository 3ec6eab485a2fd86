using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Server.KeyValues;
using Sampan.Sessions;
using Sampan.Testing;

namespace Sampan.Server.Tests.KeyValues;

/// <summary>Purpose: a member refuses requests for its groups as busy and not applied.</summary>
public sealed class ClientChannelTests
{
    private const int MiB = 1 << 20;

    private readonly ManualTime _time = new();
    private readonly HangingGroup _group = new();
    private readonly ResponseBudget _budget;
    private readonly WriteGate _gate;

    public ClientChannelTests()
    {
        _budget = new ResponseBudget(4 * MiB, _time);
        _gate = new WriteGate(new WaitingMemory(MiB), _time);
    }

    [Fact]
    public async Task A_refused_command_was_not_proposed()
    {
        var writes = Enumerable.Range(0, 6)
            .Select(_ => Open().ProposeAsync(new byte[MiB], term: null, CancellationToken.None).AsTask()).ToList();
        await AssertBusyAsync(writes[^1]);
        Assert.Equal(4, _group.Commands);
    }

    [Fact]
    public async Task A_read_is_refused_while_unread_answers_use_the_budget()
    {
        await Open().ReadAsync(default, ReadConsistency.Local, CancellationToken.None);
        var second = Open().ReadAsync(default, ReadConsistency.Local, CancellationToken.None).AsTask();
        _time.Advance(TimeSpan.FromSeconds(7));
        await AssertBusyAsync(second);
    }

    private static async Task AssertBusyAsync(Task request)
    {
        var refusal = await Assert.ThrowsAsync<RaftException>(() => request);
        Assert.Equal((RaftErrorCode.Busy, RequestOutcome.NotApplied), (refusal.Code, refusal.Outcome));
    }

    private ClientChannel Open() =>
        new(_group, new ResponseLease(_budget, "a", connection: null), new("a", TimeLimit: null), _gate);

    // Applies no command, and answers each query with 1 MiB.
    private sealed class HangingGroup : IGroupChannel
    {
        public int Commands { get; private set; }

        public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
            ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
        {
            Commands++;
            return new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task);
        }

        public ValueTask<ReadResult> ReadAsync(
            ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
            new(new ReadResult(default, new byte[MiB], View: null));
    }
}
