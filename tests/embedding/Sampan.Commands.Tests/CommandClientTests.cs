using Sampan.Base;
using Sampan.Io;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Streams;
using Sampan.Testing;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: a caller gets the result of its command, and the command takes effect once.</summary>
public abstract class CommandClientTests
{
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(20);

    private readonly ManualTime _time = new();
    private readonly FakeGroup _group = new();
    private readonly bool _isStream;
    private readonly Caller _client;

    private CommandClientTests(bool isStream)
    {
        _isStream = isStream;
        _client = NewCaller();
    }

    [Fact]
    public async Task A_command_whose_answer_is_lost_takes_effect_once()
    {
        _group.AnswersToLose = 3;
        Assert.Equal(5, await RunAsync(ProposeAsync(5)));
        Assert.Equal(8, await RunAsync(ProposeAsync(3)));
        Assert.Equal(8, _group.Machine.State.Total);
    }

    [Fact]
    public async Task Two_callers_with_one_session_ID_both_continue_after_a_restore()
    {
        await RunAsync(ProposeAsync(5));
        _group.Machine = new TestMachine();
        _time.Advance(TimeSpan.FromSeconds(1));
        var later = NewCaller();
        for (var total = 0; total < 22; total += 11)
        {
            Assert.Equal(total + 1, await later.ProposeAsync(new Bank.Deposit("ann", 1), null));
            Assert.Equal(total + 11, await ProposeAsync(10));
        }
    }

    [Fact]
    public async Task A_group_whose_first_answer_is_always_late_is_usable()
    {
        _group.LosesFirstAnswers = true;
        Assert.Equal(5, await RunAsync(ProposeAsync(5)));
        Assert.Equal(8, await RunAsync(ProposeAsync(3)));
        Assert.Equal((8, 2), (_group.Machine.State.Total, _group.Sessions));
    }

    [Fact]
    public async Task An_unexpected_exception_does_not_prevent_later_commands()
    {
        _group.Failure = new FormatException("a bug of an interceptor");
        await Assert.ThrowsAsync<FormatException>(() => RunAsync(ProposeAsync(5)));
        _group.Failure = null;
        Assert.Equal(5, await RunAsync(ProposeAsync(5)));
    }

    [Fact]
    public async Task A_refusal_reaches_the_caller()
    {
        var refusal = await Assert.ThrowsAsync<CommandException>(() => RunAsync(ProposeAsync(-5)));
        Assert.Equal("ann has too little", refusal.Message);
    }

    [Fact]
    public async Task A_query_returns_its_answer()
    {
        await RunAsync(ProposeAsync(5));
        Assert.Equal(5, await RunAsync(_client.ReadAsync().AsTask()));
    }

    [Fact]
    public async Task After_a_long_pause_the_caller_opens_another_session()
    {
        await RunAsync(ProposeAsync(5));
        _group.Machine.TimeTicks += TimeSpan.FromHours(2).Ticks;
        Assert.Equal(6, await RunAsync(ProposeAsync(1)));
    }

    [Fact]
    public async Task If_the_session_ended_after_a_lost_answer_the_outcome_is_unknown()
    {
        await RunAsync(ProposeAsync(5));
        _group.AnswersToLose = 1;
        _group.PauseAfterLoss = TimeSpan.FromHours(2);
        var failure = await Assert.ThrowsAsync<RaftException>(() => RunAsync(ProposeAsync(1)));
        Assert.Equal((RaftErrorCode.SessionEnded, RequestOutcome.Unknown), (failure.Code, failure.Outcome));
        Assert.Equal(6, _group.Machine.State.Total);
    }

    [Fact]
    public async Task Without_answers_the_wait_ends_as_unknown()
    {
        await RunAsync(ProposeAsync(5));
        _group.AnswersToLose = int.MaxValue;
        var failure = await Assert.ThrowsAsync<RaftException>(() => RunAsync(ProposeAsync(1)));
        Assert.Equal((RaftErrorCode.TimedOut, RequestOutcome.Unknown), (failure.Code, failure.Outcome));
    }

    [Fact]
    public async Task The_result_of_a_command_for_one_term_is_found_after_a_lost_answer()
    {
        await RunAsync(ProposeAsync(5));
        _group.AnswersToLose = 1;
        Assert.Equal(6, await RunAsync(ProposeAsync(1, term: 1)));
        Assert.Equal(6, _group.Machine.State.Total);
    }

    [Fact]
    public async Task A_command_for_one_term_that_was_lost_with_its_leader_is_not_applied()
    {
        await RunAsync(ProposeAsync(5));
        _group.CommandsToLose = 1;
        _group.Term = 2;
        var failure = await Assert.ThrowsAsync<RaftException>(() => RunAsync(ProposeAsync(1, term: 1)));
        Assert.Equal((RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
        Assert.Equal(5, _group.Machine.State.Total);
    }

    [Fact]
    public async Task Callers_share_a_session()
    {
        var all = await RunAsync(Task.WhenAll(Enumerable.Range(0, 20).Select(_ => ProposeAsync(1))));
        Assert.Equal(Enumerable.Range(1, 20).Select(sum => (long)sum), all.Order());
        Assert.Equal(1, _group.Sessions);
    }

    private Task<long> ProposeAsync(long amount, ulong? term = null) =>
        _client.ProposeAsync(new Bank.Deposit("ann", amount), term).AsTask();

    private Caller NewCaller()
    {
        var (limit, query) = (TimeSpan.FromSeconds(5), new Bank.Balance("ann"));
        var single = new CommandClient<Bank>(TestMachine.Commands, _group, limit, _time);
        var stream = new StreamClient<Bank>(
            TestMachine.Commands,
            new CommandStream(_group, new RequestRetries(limit, _time), new ThreadPoolCompletionQueue()));
        return _isStream
            ? new Caller(
                (command, term) => stream.ProposeAsync(command, id: null, term, default),
                () => stream.ReadAsync(query, ReadConsistency.Linearizable, default))
            : new Caller(
                (command, term) => single.ProposeAsync(command, term, default),
                () => single.ReadAsync(query, ReadConsistency.Linearizable, default));
    }

    private async Task<TResult> RunAsync<TResult>(Task<TResult> request)
    {
        await _time.AdvanceUntilAsync(request, _retryDelay);
        return await request;
    }

    public sealed class OfSingleCommands() : CommandClientTests(isStream: false);

    public sealed class OfAStream() : CommandClientTests(isStream: true)
    {
        [Fact]
        public async Task A_read_settles_a_command_that_could_still_arrive()
        {
            await RunAsync(ProposeAsync(5));
            _group.CommandsToLose = int.MaxValue;
            var failure = await Assert.ThrowsAsync<RaftException>(() => RunAsync(ProposeAsync(1)));
            Assert.Equal(RequestOutcome.Unknown, failure.Outcome);
            _group.CommandsToLose = 0;

            Assert.Equal(5, await RunAsync(_client.ReadAsync().AsTask()));

            Assert.Equal(ResultKind.Forgotten, TestMachine.KindOf(_group.Machine.Apply(_group.LastLost)));
            Assert.Equal(5, _group.Machine.State.Total);
        }

        [Fact]
        public async Task A_caller_waits_for_room()
        {
            await RunAsync(ProposeAsync(5));
            _group.Failure = new RaftException(RaftErrorCode.Busy, RequestOutcome.NotApplied, "the queue is full");
            var failure = await Assert.ThrowsAsync<RaftException>(() => RunAsync(ProposeAsync(1)));
            Assert.Equal((RaftErrorCode.TimedOut, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
            Assert.EndsWith("the queue is full", failure.Message);
        }
    }

    private sealed record Caller(
        Func<Bank.Deposit, ulong?, ValueTask<long>> ProposeAsync, Func<ValueTask<long>> ReadAsync);

    private sealed class FakeGroup : IGroupChannel
    {
        // Guards all fields.
        private readonly Lock _gate = new();

        public TestMachine Machine { get; set; } = new();

        private readonly HashSet<string> _seen = [];

        public int AnswersToLose { get; set; }

        /// <summary>Whether only the answer to a repeated request arrives.</summary>
        public bool LosesFirstAnswers { get; set; }

        public Exception? Failure { get; set; }

        public int CommandsToLose { get; set; }

        public byte[] LastLost { get; private set; } = [];

        public TimeSpan PauseAfterLoss { get; set; }

        public ulong Term { get; set; } = 1;

        public int Sessions { get; private set; }

        public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
            ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
        {
            lock (_gate)
            {
                if (Failure is not null)
                {
                    throw Failure;
                }

                if (CommandsToLose-- > 0)
                {
                    LastLost = command.ToArray();
                    throw Lost();
                }

                Sessions += command.Span[0] == RequestFormat.Open ? 1 : 0;
                var result = Machine.Apply(command.ToArray());
                if (AnswersToLose-- > 0 || (LosesFirstAnswers && _seen.Add(Convert.ToHexString(command.Span))))
                {
                    Machine.TimeTicks += PauseAfterLoss.Ticks;
                    throw Lost();
                }

                return ValueTask.FromResult(result);
            }
        }

        public ValueTask<ReadResult> ReadAsync(
            ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
        {
            lock (_gate)
            {
                return ValueTask.FromResult(new ReadResult(new LogId(Term, 100), Machine.Read(query.ToArray()), null));
            }
        }

        private static RaftException Lost() =>
            new(RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, "the connection was lost");
    }
}
