using Sampan.Queue.Catalog.Consumers;
using Sampan.Server.Queue;
using Sampan.TestClusters;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: the log explains what happens to consumer groups, and clients cannot flood it.</summary>
public sealed class QueueLogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-log-").FullName;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_member_logs_the_life_of_a_consumer_that_falls_silent()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        await QueueMembers.UntilAsync(() => member.Server.Queue.Catalog.Status is { IsLeader: true });

        await socket.CallAsync("11 0 'g i5 ' 'c #1 'range *");
        await socket.CallAsync("11 8 'g i1000 i600000 ' 'pod 'c #1 'range * . 'deployed .");
        await member.Lines.WhenAsync("has rebalanced");

        Assert.Equal(
            [
                "consumer group g refused t at 127.0.0.1: InvalidSessionTimeout",
                "consumer group g rebalances, because pod at 127.0.0.1 joined (deployed)",
                "consumer group g expelled pod at 127.0.0.1, which sent no heartbeat for 1000 ms (session.timeout.ms)",
                "consumer group g rebalances, because pod at 127.0.0.1 was expelled",
                "consumer group g has rebalanced: generation 2, members: 0",
            ],
            member.Lines.All.Where(line => line.StartsWith("consumer group", StringComparison.Ordinal)));
    }

    [Fact]
    public void Frequent_events_are_counted_and_do_not_hide_others()
    {
        using var lines = new LogLines();
        var time = new ManualTime();
        var log = new QueueLog(lines, time);

        Assert.Equal(QueueLog.SubjectLinesMax, Report(ConsumerGroupEventKind.Expelled, _ => "busy"));
        Assert.Equal(QueueLog.KindLinesMax, Report(ConsumerGroupEventKind.RebalanceBegan, i => $"probe-{i}"));
        Assert.Equal(QueueLog.SubjectLinesMax, Report(ConsumerGroupEventKind.Expelled, _ => "other"));
        time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(1 + QueueLog.SubjectLinesMax, Report(ConsumerGroupEventKind.Expelled, _ => "busy"));
        Assert.Contains("events of the queue that were too frequent to log: 2940", lines.All);

        int Report(ConsumerGroupEventKind kind, Func<int, string> group)
        {
            var before = lines.All.Count;
            for (var i = 0; i < 1000; i++)
            {
                log.OnGroupEvent(new ConsumerGroupEvent(kind, group(i), Consumer: null, "left"));
            }

            return lines.All.Count - before;
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
