using Sampan.Outbox;
using Sampan.Transactional;

namespace Sampan.Messages.Tests.Fixture;

/// <summary>What a relay sends its rows to in a test.</summary>
internal static class Targets
{
    /// <summary>Sends one message at a time.</summary>
    public static Func<IReadOnlyList<OutboxEntry>, CancellationToken, Task<SendOutcome>> Each(
        Func<OutboxEntry, Task> send) =>
        async (entries, _) => SendOutcome.OfFirst(await Failures.OfAsync(send(entries[0])));
}
