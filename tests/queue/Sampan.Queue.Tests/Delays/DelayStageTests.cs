using System.Globalization;
using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Tests;
using Sampan.Queue.Delays;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Queue.Records;

namespace Sampan.Queue.Tests.Delays;

/// <summary>A delayed message is stored in its topic once, and never early. The tests move the time.</summary>
public sealed class DelayStageTests : IDisposable
{
    private const long Start = 1_800_000_000_000;

    private static readonly PartitionId _delayed = new(7, 0);

    private readonly TestReplica _replica = new(options: QueueOptions.Default);
    private readonly TestCatalog _catalog = new();
    private long _now = Start;

    private CatalogView View => CatalogView.Of(_catalog.State, previous: null);

    private Topic Orders => View.FindTopic("orders") ?? throw new InvalidOperationException("The topic is deleted.");

    public void Dispose() => _replica.Dispose();

    [Theory]
    [InlineData("delay=0s", 0L)]
    [InlineData("delay=1500ms", 1501L)]
    [InlineData("delay=1h30m", 5_400_001L)]
    [InlineData("delay=7d", 604_800_001L)]
    [InlineData("at=1800000000005", 5L)]
    [InlineData("at=2027-01-15T08:00:01Z", 1000L)]
    [InlineData("at=2027-01-15T09:00:00.0001+01:00", 1L)]
    [InlineData("at=2001-01-01T00:00:00Z", 0L)]
    [InlineData("at=2027-01-15T08:00:00.123456789Z", 124L)]
    [InlineData("at=2027-01-15T08:01Z", 60_000L)]
    [InlineData("at=2027-01-15T09:01+01:00", 60_000L)]
    [InlineData("delay=1.5s", 1501L)]
    [InlineData("delay=-00:00:01", null)]
    [InlineData("delay=soon", null)]
    [InlineData("delay=", null)]
    [InlineData("delay=10", null)]
    [InlineData("delay=-1s", null)]
    [InlineData("delay=3661d", null)]
    [InlineData("delay=99999999999999999999s", null)]
    [InlineData("at=1800000000", null)]
    [InlineData("at=2027-01-15T08:00:01", null)]
    [InlineData("at=9999-01-01T00:00:00Z", null)]
    [InlineData("delay=1s at=1800000000005", null)]
    [InlineData("color=red", null)]
    public void Headers_give_the_due_time_or_a_reason(string headers, long? milliseconds)
    {
        var message = MessageOf("a", headers);
        Assert.Equal(Start + milliseconds, DelayedTopic.FindDueTime(message));
        Assert.Equal(milliseconds is null, DelayAdmission.FindProblem(message, Orders) is not null);
    }

    [Fact]
    public void A_time_with_twelve_digits_is_refused_but_delivered_if_it_is_already_stored()
    {
        var message = MessageOf("a", "at=203001310900");
        Assert.NotNull(DelayAdmission.FindProblem(message, Orders));
        Assert.Equal(Start, DelayedTopic.FindDueTime(message));
    }

    [Theory]
    [InlineData("delay=1M", 60_001L)]
    [InlineData("delay=24:00:00", 2_073_600_001L)]
    public void A_delay_with_two_meanings_is_refused_but_delivered_if_it_is_already_stored(string header, long due)
    {
        var message = MessageOf("a", header);
        Assert.NotNull(DelayAdmission.FindProblem(message, Orders));
        Assert.Equal(Start + due, DelayedTopic.FindDueTime(message));
    }

    [Fact]
    public void A_wrong_partition_and_a_large_message_are_refused()
    {
        Assert.Contains("0 to 1", DelayAdmission.FindProblem(MessageOf("a", "delay=1s partition=2"), Orders));
        Assert.Contains("the limit", DelayAdmission.FindProblem(MessageOf(new('a', 1 << 20), "delay=1s"), Orders));
    }

    // Each command is applied twice, and again after later ones, as if former leaders had proposed it.
    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void Each_message_arrives_once_on_time_while_leaders_change(ulong seed)
    {
        var (random, due, earlier) = (new Prng(seed), new List<long>(), new List<byte[]>());
        var stages = NewLeader();
        for (var arrived = 0; arrived < 60;)
        {
            while (due.Count < 60 && (due.Count == arrived || random.Chance(1, 2)))
            {
                var delay = 1 + random.NextBelow(1 << random.NextBetween(1, 29));
                Send(MessageOf($"{due.Count}", $"topic=orders color=red delay={delay}ms"));
                due.Add(_now + delay);
            }

            stages = random.Chance(1, 3) ? NewLeader() : stages;
            var next = RunUntilIdle(stages, command =>
            {
                earlier.Add(command);
                _replica.Apply(command);
                _replica.Apply(earlier[random.NextBelow(earlier.Count)]);
            });
            var stored = Stored();
            var numbers = stored.ConvertAll(one => int.Parse(TextOf(one), CultureInfo.InvariantCulture));
            Assert.Distinct(numbers);
            Assert.All(numbers, number => Assert.InRange(due[number], Start, _now));
            Assert.All(Enumerable.Range(0, due.Count).Except(numbers), late => Assert.True(_now <= due[late] + 1000));
            Assert.All(stored, one => Assert.Equal((1, "red"), (one.HeaderCount, one.FindText("color"))));
            (arrived, _now) = (stored.Count, next == long.MaxValue ? _now : next);
            Assert.True(next != long.MaxValue || arrived == due.Count);
        }

        Assert.All(stages, stage => Assert.Equal(0, _replica.Machine.GetStatus(stage.Id).CountFrom(0)));
    }

    [Fact]
    public void A_new_leader_sends_only_what_the_former_one_has_not_delivered()
    {
        var stages = NewLeader();
        Send(MessageOf("first", "topic=orders partition=1 delay=0s"));
        Move(stages[0]);
        _replica.Apply(Assert.Single(Plan(stages[^1]).Plan()).Command);

        Send(MessageOf("second", "topic=orders partition=1 delay=0s"));
        RunUntilIdle(NewLeader());
        Assert.Equal(["first", "second"], Stored().Select(TextOf));
        Assert.Equal(2, _replica.Machine.GetStatus(new PartitionId(Orders.Id, 1)).EndOffset);
    }

    [Fact]
    public void A_message_for_a_deleted_topic_and_a_wrong_one_hold_back_no_other()
    {
        _catalog.Apply(new CreateTopic("gone", 1, [], [7]));
        Send(MessageOf("a", "topic=gone delay=2s"), MessageOf("b", "delay=soon"));
        Send(MessageOf("c", "topic=orders delay=2s"));
        var stages = NewLeader();
        Assert.Equal(1, Move(stages[0]).Discarded);
        _catalog.Apply(new DeleteTopic("gone"));
        _now += 2001;
        Assert.Equal(1, Move(stages[1]).Discarded);
        Assert.Equal(long.MaxValue, RunUntilIdle(stages));
        Assert.Equal(["c"], Stored().Select(TextOf));
    }

    [Fact]
    public void Large_messages_are_moved_in_commands_that_fit_into_an_entry()
    {
        for (var i = 0; i < 3; i++)
        {
            var message = MessageOf(new string('a', 1_048_000), "topic=orders partition=0 delay=0s");
            Assert.Null(DelayAdmission.FindProblem(message, Orders));
            Send(message);
        }

        RunUntilIdle(NewLeader(), command => Assert.InRange(command.Length, 1, RecordBatch.SizeBytesMax + 100));
        Assert.Equal(3, Stored().Count);
    }

    private static DelayStage[] NewLeader() =>
    [
        .. Enumerable.Range(0, DelayedTopic.DueStage + 1)
            .Select(stage => new DelayStage(_delayed, stage, Decompression.Expand)),
    ];

    private static string TextOf(BatchMessage one) => Encoding.UTF8.GetString(one.Value.GetValueOrDefault().Span);

    private static BatchMessage MessageOf(string value, string headers) => headers.Split(' ')
        .Select(header => header.Split('='))
        .Aggregate(
            new BatchMessage(0, Start, Key: null, Encoding.UTF8.GetBytes(value).AsMemory(), 0, default),
            (message, header) => message.With(header[0], Encoding.UTF8.GetBytes(header[1])));

    private void Send(params BatchMessage[] messages) => _replica.Apply(QueueCommands.Append(
        new PartitionBatch(_delayed, BatchWriter.WithAppendTime(BatchWriter.Write(messages, 0), _now))));

    private DelayStep Plan(DelayStage stage) =>
        stage.Plan(new GroupId(1), stage.Read(_replica.Machine, _now), new CatalogTargets(View), _now);

    private DelayStep Move(DelayStage stage, Action<byte[]>? applied = null)
    {
        var step = Plan(stage);
        while (step.Plan() is { Count: > 0 } commands)
        {
            step.Accept(commands.ConvertAll(one => Apply(one.Command)));
        }

        return step;

        ReadOnlyMemory<byte> Apply(byte[] command)
        {
            var result = _replica.Apply(command).ToArray();
            applied?.Invoke(command);
            return result;
        }
    }

    // Returns the time of the next step.
    private long RunUntilIdle(DelayStage[] stages, Action<byte[]>? applied = null)
    {
        while (Array.Find(stages, one => !one.Read(_replica.Machine, _now).IsEmpty) is { } stage)
        {
            Move(stage, applied);
        }

        return stages.Min(stage => stage.Read(_replica.Machine, _now).NextTime);
    }

    private List<BatchMessage> Stored() =>
    [
        .. Enumerable.Range(0, Orders.Partitions)
            .SelectMany(number => BatchParser.Split(_replica.ReadAll(new PartitionId(Orders.Id, number))))
            .SelectMany(BatchMessageReader.Read),
    ];
}
