using Sampan.Tenants;
using Sampan.Transactional;
using static Sampan.Inbox.InboxStates;

namespace Sampan.Inbox;

/// <summary>Executes one call in the key-value store, by the same rules as the inbox of a SQL database.</summary>
/// <remarks>
/// The transaction of the work also reads and writes the key <c>PREFIX STEP/ID[/TENANT]</c>. Its value has four lines:
/// the format (1), the state, the tenant with its identity, and the JSON of the result. Its
/// <see cref="InboxOwner"/> is in the same key with <c>/@owner</c>. <see cref="InboxCaller"/> describes the slots of
/// further owners.
/// </remarks>
internal sealed class KeyInbox(
    InboxCall call, KeyValueStore store, string prefix, TimeSpan retention, Func<KeyTransaction, Task<WorkResult>> work)
{
    /// <summary>The shortest time for which a key is kept.</summary>
    public static readonly TimeSpan KeepMin = TimeSpan.FromDays(DaysKept);

    // A key lives this much longer, so that clocks may differ, and repeated calls renew it only once a day.
    private static readonly TimeSpan _margin = TimeSpan.FromDays(1);

    private readonly DateTimeOffset _now = store.Time.GetUtcNow();
    private bool _isRenewed;
    private string? _refusal;

    /// <summary>Who asks for the call; null if it is unknown.</summary>
    public InboxCaller? Caller { get; init; }

    /// <summary>Where the call is recorded.</summary>
    public InboxPlace Place => new(KeyOf(call.Step), store);

    // A request gets the exceptions of its code.
    private bool IsRequest => call.Kind == InboxCall.Kinds.Request;

    /// <summary>Returns how long an inbox remembers its calls, or throws if that time is not allowed.</summary>
    public static TimeSpan CheckRetention(TimeSpan time, string name) =>
        time >= KeepMin && time <= TimeSpan.FromDays(3650)
            ? time
            : throw new ArgumentOutOfRangeException(name, $"The time is {time}; it must be 30 to 3,650 days.");

    /// <summary>Returns the answer of the work, or the answer that is recorded for an earlier call.</summary>
    public async Task<WorkResult> ExecuteAsync(CancellationToken stop)
    {
        WorkResult? answer = null;
        while (answer is null)
        {
            try
            {
                answer = await store.TransactAsync(TryAsync, cancellation: stop).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is IRefusal { Refusal: { } reason } && !IsRequest)
            {
                answer = Refuse(reason);
            }
            catch (KeyConditionException refusal) when (!IsRequest)
            {
                answer = Refuse(refusal.Message);
            }
        }

        return answer;
    }

    // No tenant has this name, because its '@' would be escaped.
    private static string OwnerKeyOf(string key) => $"{key}/@owner";

    // The saga repeats refused undos and final steps, so these may take effect later. Other refusals are stored by the
    // next transaction, unless a copy of the call has succeeded meanwhile.
    private WorkResult? Refuse(string reason)
    {
        _refusal = reason;
        return call.Kind == InboxCall.Kinds.Step ? null : WorkResult.Refused(reason);
    }

    // Returns null if the call needs another transaction.
    private async Task<WorkResult?> TryAsync(KeyTransaction keys)
    {
        var record = await FindAsync(keys, call.Step).ConfigureAwait(false);
        var (state, result) = Parse(record.Found);
        if (state is not null && !_isRenewed && record.Found?.ExpiresAt < _now + retention)
        {
            // This commits without the work, so the key also outlasts an undo that fails for weeks.
            _isRenewed = true;
            Write(keys, record, state, result);
            return null;
        }

        switch (state, call.IsUndo)
        {
            case (null, false) when _refusal is not null:
                Write(keys, record, Refused);
                return WorkResult.Refused(_refusal);
            case (null, false):
                return await WorkAsync(keys, record, Done).ConfigureAwait(false);
            case (null, true):
                // The undo of a step that has not run. This key also refuses the step if it arrives later.
                RequireRecent();
                Write(keys, record, Undone);
                return WorkResult.Done;
            case (Done, true):
                // Only a saga that was restored from a backup can cancel a confirmed reservation.
                return (await FindAsync(keys, call.Step + InboxCall.ConfirmSuffix).ConfigureAwait(false)).Found is null
                    ? await WorkAsync(keys, record, Undone).ConfigureAwait(false)
                    : WorkResult.Refused($"The step {call.Step} is confirmed.");
            case (Done, false) or (_, true):
                return WorkResult.Stored(result);
            default:
                return WorkResult.Refused($"The step {call.Step} was {state} by an earlier call.");
        }
    }

    private async Task<Record> FindAsync(KeyTransaction keys, string step)
    {
        List<KeyValue?> kept = [];
        for (var slot = InboxCaller.FirstSlot; ; slot++)
        {
            var key = InboxCaller.NameOfSlot(KeyOf(step), slot);
            var found = await keys.GetAsync(key).ConfigureAwait(false);
            if (Parse(found).State is null)
            {
                return new Record(key, found, kept) { NewOwner = Caller?.RecordFor(slot) };
            }

            if (Caller is null)
            {
                return new Record(key, found, kept);
            }

            var named = await keys.GetAsync(OwnerKeyOf(key)).ConfigureAwait(false);
            kept.Add(named);
            if (Caller.Owns(named?.Value.ToString()))
            {
                return new Record(key, found, kept);
            }

            kept.Add(found);
        }
    }

    private async Task<WorkResult> WorkAsync(KeyTransaction keys, Record record, string state)
    {
        var result = call.WriteResult(await work(keys).ConfigureAwait(false));
        Write(keys, record, state, result);
        return WorkResult.Stored(result);
    }

    // The step may have been called with a shorter time than this undo.
    private void RequireRecent()
    {
        if (call.FindStart() < (_now - KeepMin).UtcDateTime)
        {
            throw new InvalidOperationException(
                $"The saga {call.Id} began more than {DaysKept} days ago, and its key in {prefix} may have "
                + $"expired. So it is unknown whether the step {call.Step} must be undone.");
        }
    }

    // The step comes first, so that a role can be limited to its own steps and topics.
    private string KeyOf(string step) =>
        $"{prefix}{Uri.EscapeDataString(step)}/{Uri.EscapeDataString(call.Id)}"
        + (call.IdOwner is { } tenant ? $"/{Uri.EscapeDataString(tenant.Name)}" : string.Empty);

    private void Write(KeyTransaction keys, Record record, string state, string? result = null)
    {
        var life = retention + call.Keep + _margin;
        var value = $"1\n{state}\n{Uri.EscapeDataString($"{call.IdOwner}")}\n{result}";
        keys.Write(KeyWrite.Put(record.Key, value).ExpireAfter(life));
        if (record.NewOwner is { } owner)
        {
            keys.Write(KeyWrite.Put(OwnerKeyOf(record.Key), owner).ExpireAfter(life));
        }

        foreach (var kept in record.Kept.OfType<KeyValue>().Where(one => one.ExpiresAt < _now + life))
        {
            keys.Write(KeyWrite.Put(kept.Key, kept.Value).ExpireAfter(life));
        }
    }

    // The key of a deleted tenant does not count for a new one with the same name.
    private (string? State, string? Result) Parse(KeyValue? found) => found?.Value.ToString().Split('\n', 4) switch
    {
        null => default,
        ["1", (Done or Undone or Refused) and var state, var tenant, var result] =>
            Tenant.Parse(Uri.UnescapeDataString(tenant)) is { } owner && call.IdOwner?.Is(owner) == false
                ? default
                : (state, result),
        _ => throw new InvalidOperationException(
            $"The key {found?.Key} is not a record of the inbox, so it is unknown whether the call has taken "
            + "effect. If it has not, delete the key."),
    };

    // The key in which the owner of the call records a step, and its value. A later call finds this key through the
    // kept ones, so they must not expire before it.
    private sealed record Record(string Key, KeyValue? Found, IReadOnlyList<KeyValue?> Kept)
    {
        // The record of the owner that the first write of the key adds.
        public string? NewOwner { get; init; }
    }
}
