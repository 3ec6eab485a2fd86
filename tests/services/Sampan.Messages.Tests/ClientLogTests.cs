using Confluent.Kafka;
using Sampan.Messaging;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>An outage does not flood the log.</summary>
public sealed class ClientLogTests
{
    [Fact]
    public void Only_ten_failed_connections_a_minute_are_warnings()
    {
        using var lines = new LogLines();
        var time = new ManualTime();
        var log = new ClientLog(lines, time);
        for (var second = 0; second < 120; second++)
        {
            log.Write(new("client", SyslogLevel.Error, "FAIL", "Connect to ipv4#127.0.0.1:1 failed"));
            log.Write(new("client", SyslogLevel.Error, "FAIL", "SASL authentication error"));
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(20 + 120, lines.All.Count);
    }
}
