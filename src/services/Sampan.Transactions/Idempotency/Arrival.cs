using System.Collections.Concurrent;
using Sampan.Inbox;

namespace Sampan.Idempotency;

/// <summary>
/// The calls of one arrival of a request. An inbox would skip its second transaction with a key as a retry, so both
/// must have the same call, which refuses that. Any thread.
/// </summary>
internal sealed class Arrival
{
    private readonly ConcurrentDictionary<string, InboxCall> _calls = new(StringComparer.Ordinal);

    /// <summary>Returns the call with an ID.</summary>
    public InboxCall CallFor(string id) => _calls.GetOrAdd(id, InboxCall.OfRequest);
}
