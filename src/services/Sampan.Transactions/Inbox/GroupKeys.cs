using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Inbox;

/// <summary>The keys in which the key-value store records each <see cref="HandlerGroupName"/>. Any thread.</summary>
internal sealed class GroupKeys
{
    private readonly ConcurrentDictionary<(KeyValueStore Store, string Inbox, HandlerGroupName Group), bool>
        _accepted = [];

    /// <summary>Records a group in the inbox with this prefix, or throws if the inbox refuses it.</summary>
    public async Task EnsureAsync(KeyValueStore store, string inbox, HandlerGroupName group, CancellationToken stop)
    {
        if (_accepted.ContainsKey((store, inbox, group)))
        {
            return;
        }

        try
        {
            var prefix = $"{NameScope.GroupRecordsOf(inbox, group.Topic)}{Uri.EscapeDataString(group.Handler)}/";
            var recorded = await store.ScanAsync(prefix, cancellation: stop).Select(one => $"{one.Value}")
                .ToListAsync(stop).ConfigureAwait(false);
            if (await group.NeedsRecordAsync(recorded, HasMessagesAsync).ConfigureAwait(false))
            {
                await store.PutAsync(prefix + group.Group, group.Group, stop).ConfigureAwait(false);
            }
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.AccessDenied)
        {
            // Such a role names the inbox keys of its groups, so it cannot handle messages in a new group either.
        }

        _accepted[(store, inbox, group)] = true;

        Task<bool> HasMessagesAsync() =>
            store.ScanKeysAsync($"{inbox}{group.Receiver}/", cancellation: stop).AnyAsync(stop).AsTask();
    }
}
