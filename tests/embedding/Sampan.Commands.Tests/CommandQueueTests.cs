using Sampan.Base;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Streams;

namespace Sampan.Commands.Tests;

/// <summary>
/// Purpose: whatever happens to runs, a sender's commands are applied once and in order, and outcomes are true.
/// </summary>
public sealed class CommandQueueTests
{
    [Fact]
    public void Commands_keep_their_order_through_lost_late_and_partial_runs()
    {
        var totals = new Dictionary<string, int>();
        for (var seed = 1UL; seed <= 300; seed++)
        {
            foreach (var outcome in new History(seed).Run())
            {
                totals[outcome] = totals.GetValueOrDefault(outcome) + 1;
            }
        }

        Assert.All(["result", "Unknown", "NotApplied"], outcome => Assert.InRange(totals[outcome], 500, int.MaxValue));
    }

    [Fact]
    public void A_call_without_room_is_refused_before_its_outcome_could_be_unknown()
    {
        var queue = new CommandQueue((_, _) => { });
        queue.Open(session: 1, first: 1);
        var calls = Enumerable.Range(0, CommandQueue.WindowCommands + 2).Select(i => new Call(i)).ToArray();
        calls[^1].BegunAt = 10;
        Array.ForEach(calls, queue.Add);

        var flights = new List<Flight>();
        while (queue.TakeRun(lateBefore: 5) is { } flight)
        {
            flights.Add(flight);
            queue.Placed(flight.Run, term: 1);
        }

        Assert.Equal(CommandQueue.WindowCommands, flights.Sum(flight => flight.Calls.Length));
        Array.Fill(flights[0].Run.Results, new byte[] { (byte)ResultKind.Value });
        queue.Succeeded(flights[0]);
        Assert.Equal([calls[^1]], queue.TakeRun(lateBefore: 5)!.Calls);
        var refusal = Assert.IsType<RaftException>(calls[^2].Failure);
        Assert.Equal((RaftErrorCode.Busy, RequestOutcome.NotApplied), (refusal.Code, refusal.Outcome));
    }

    [Fact]
    public void The_step_after_a_failure_is_safe_for_every_input()
    {
        bool[] both = [false, true];
        var inputs = from code in Enum.GetValues<RaftErrorCode>()
                     from outcome in Enum.GetValues<RequestOutcome>()
                     from isFinal in both
                     from kind in Enum.GetValues<RunKind>()
                     from hasSeveral in both
                     from names in both
                     select (new RaftException(code, outcome, "") { IsFinal = isFinal }, kind, hasSeveral, names);
        foreach (var (failure, kind, hasSeveral, names) in inputs)
        {
            var step = RunRules.After(failure, kind, hasSeveral, names);
            var isLostInTerm = kind == RunKind.OfTerm && failure.Outcome == RequestOutcome.Unknown;
            Assert.Equal(isLostInTerm, step == RunStep.FindResults);

            // Without a pause, the next attempt must differ, or the stream would spin.
            Assert.True(step != RunStep.RetryAtOnce || names || kind == RunKind.Following);
            Assert.True(step != RunStep.RetrySingly || hasSeveral);
            Assert.True(step != RunStep.Retry || !failure.IsFinal);
            Assert.True(step != RunStep.Fail || failure.IsFinal || failure.Code != RaftErrorCode.Busy);
        }
    }

    // Its account is its number, so the accounts of the bank show which commands were applied, and in which order.
    private sealed class Call(int number)
        : StreamCommand(TestMachine.Commands.Encode(new Bank.Deposit($"{number}", 1)), term: null)
    {
        public string Account => $"{number}";

        protected override void Deliver(Exception? failure) =>
            Assert.Fail("Only a stream delivers results, and these tests have none.");
    }

    private sealed class Attempt(Flight flight)
    {
        public Flight Flight => flight;

        public byte[][] Commands { get; } = [.. flight.Run.Commands.Select(command => command.ToArray())];

        public ulong? AppendedIn { get; set; }

        public bool HasArrived { get; set; }

        public int Applied { get; set; }

        public bool IsEnded { get; set; }
    }

    /// <summary>A sender, a network that delays and loses runs, and leaders that lose the end of their log.</summary>
    private sealed class History(ulong seed)
    {
        private readonly Prng _random = new(seed);
        private readonly TestMachine _group = new();
        private readonly CommandQueue _queue = new((_, _) => { });
        private readonly List<Attempt> _attempts = [];
        private readonly Queue<Attempt> _uncommitted = [];
        private readonly List<StreamCommand> _ended = [];
        private readonly List<string> _applied = [];
        private readonly HashSet<string> _never = [];
        private int _calls;
        private ulong _term = 1;

        public IEnumerable<string> Run()
        {
            Action[] events =
            [
                Add, Add, Send, Send, Send, Arrive, Arrive, Arrive, Place, Place, Commit, Commit, Commit, Commit,
                Answer, Answer, Answer, Disturb,
            ];
            for (var step = 0; step < 1000; step++)
            {
                events[Below(events.Length)]();
                _queue.TakeEnded(_ended);
                Assert.False(_applied.Exists(_never.Contains), $"Seed {seed} applies a command too late.");
            }

            var succeeded = _ended.Cast<Call>().Where(call => call.Failure is null).Select(call => call.Account);
            Assert.Equal(succeeded, _applied.Intersect(succeeded));
            Assert.All(_group.State.Accounts.Values, balance => Assert.Equal(1, balance));
            var refused = _ended.Cast<Call>().Where(call => OutcomeOf(call) == "NotApplied");
            Assert.Empty(_applied.Intersect(refused.Select(call => call.Account)));
            return _ended.Select(OutcomeOf);
        }

        private static string OutcomeOf(StreamCommand call) =>
            call.Failure is RaftException failure ? $"{failure.Outcome}" : "result";

        private int Below(int count) => (int)(_random.Next() % (ulong)count);

        private Attempt? Choose(Func<Attempt, bool> isWanted) =>
            _attempts.Where(isWanted).ToArray() is { Length: > 0 } all ? all[Below(all.Length)] : null;

        private void Add() => _queue.Add(new Call(_calls++));

        private void Send()
        {
            if (_queue.Session == 0)
            {
                _queue.Open(_group.Open(), first: 1);
            }

            if (_queue.TakeRun(long.MinValue) is { } flight)
            {
                _attempts.Add(new Attempt(flight));
            }
        }

        // A run that its sender has abandoned can arrive much later.
        private void Arrive()
        {
            if (Choose(one => !one.HasArrived && (!one.IsEnded || _random.Chance(1, 8))) is not { } attempt)
            {
                return;
            }

            attempt.HasArrived = true;
            if (attempt.Flight.Run.Term is { } term && term != _term)
            {
                Fail(attempt, RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied);
            }
            else if (!attempt.IsEnded && _random.Chance(1, 10))
            {
                var refusal = new RaftException(RaftErrorCode.UnknownCommand, RequestOutcome.NotApplied, "new");
                attempt.Flight.Run.Refuse(Below(attempt.Commands.Length), refusal);
                Fail(attempt, refusal.Code, refusal.Outcome);
            }
            else if (_random.Chance(1, 10))
            {
                Fail(attempt, RaftErrorCode.Busy, RequestOutcome.NotApplied);
            }
            else
            {
                attempt.AppendedIn = _term;
                _uncommitted.Enqueue(attempt);
            }
        }

        private void Place()
        {
            if (Choose(one => one is { AppendedIn: not null, Flight.PlacedTerm: null }) is { } attempt)
            {
                _queue.Placed(attempt.Flight.Run, attempt.AppendedIn!.Value);
            }
        }

        private void Commit()
        {
            if (_uncommitted.TryPeek(out var attempt))
            {
                attempt.Flight.Run.Results[attempt.Applied] = Apply(attempt.Commands[attempt.Applied]);
                if (++attempt.Applied == attempt.Commands.Length)
                {
                    _uncommitted.Dequeue();
                }
            }
        }

        private ReadOnlyMemory<byte> Apply(byte[] entry)
        {
            var result = _group.Apply(entry);
            _applied.AddRange([.. _group.State.Accounts.Keys.Except(_applied)]);
            return result;
        }

        private void Answer()
        {
            if (Choose(one => !one.IsEnded && one.Applied == one.Commands.Length) is { } attempt)
            {
                attempt.IsEnded = true;
                _queue.Succeeded(attempt.Flight);
            }
        }

        private void Disturb()
        {
            switch (Below(9))
            {
                case < 2:
                    _term++;
                    while (_uncommitted.TryDequeue(out var lost))
                    {
                        var outcome = lost.Applied > 0 ? RequestOutcome.Unknown : RequestOutcome.NotApplied;
                        Fail(lost, RaftErrorCode.LeaderChanged, outcome);
                    }

                    break;
                case < 4 when Choose(one => !one.IsEnded) is { } attempt:
                    Fail(attempt, RaftErrorCode.ConnectionLost, RequestOutcome.Unknown);
                    break;
                case < 7 when _queue.Head is { } late:
                    CommandQueue.Fail(late, new RaftException(RaftErrorCode.TimedOut, RequestOutcome.Unknown, "late"));
                    break;
                case 7 when _random.Chance(1, 4):
                    _group.TimeTicks += TimeSpan.FromHours(2).Ticks;
                    break;
                default:
                    Read();
                    break;
            }
        }

        // After the fence, a read decides about all commands that have left the queue.
        private void Read()
        {
            if (_queue.Unsettled is { } unsettled)
            {
                var fence = RequestFormat.EncodeFence(unsettled.Bytes.Span);
                Apply(fence);
                RequestFormat.TryReadCommand(fence, out var position);
                _queue.Confirm(position.Session, position.Unanswered);
            }

            _never.UnionWith(_ended.Cast<Call>().Select(call => call.Account).Except(_applied));
        }

        private void Fail(Attempt attempt, RaftErrorCode code, RequestOutcome outcome)
        {
            if (!attempt.IsEnded)
            {
                attempt.IsEnded = true;
                _queue.Failed(attempt.Flight, new RaftException(code, outcome, "failed"));
            }
        }
    }
}
