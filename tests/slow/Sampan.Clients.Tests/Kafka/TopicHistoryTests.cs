using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.Kafka;

/// <summary>Purpose: for each client, a restored, recreated or compacted topic is an ordinary topic.</summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly")]
[Trait("Part", "queue")]
public sealed class TopicHistoryTests
{
    public static IEnumerable<object[]> Cases =>
        from script in KafkaClients.Scripts
        from history in Enum.GetValues<TopicHistory>()
        select (object[])[script, history];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_client_copies_the_topic(string script, TopicHistory history)
    {
        using var member = new AgingMember();
        await member.StartAsync();
        var (clients, lines) = (new KafkaClients(member.KafkaAddress), KafkaClients.Lines);
        await clients.SendAsync(lines[..30], "gzip");

        await member.PassAsync(history, "in");
        await clients.SendAsync(lines[30..], "gzip");

        // The lines have seven keys.
        var kept = lines[(history switch { TopicHistory.Restored => 0, TopicHistory.Compacted => 23, _ => 30 })..];
        await clients.AssertContentAsync("in", kept);
        await clients.CopyAsync(script, kept);
    }
}
