using Sampan.Transactional;
using ChainKey = (string Topic, string? Key, long Row);

namespace Sampan.Outbox;

/// <summary>Decides which rows of one outbox are sent next, and sends them. One pass uses it at a time.</summary>
/// <remarks>
/// The rows of a key form a chain, which is sent in order. A row without a key is a chain by itself. The key is inside
/// the stored JSON, so this class remembers the chain of each row. It can then skip a chain that is long, slow or
/// failing, without reading the chain's rows again. It skips the rows of other environments in the same way.
/// </remarks>
internal sealed class Backlog(
    Func<IReadOnlyList<OutboxEntry>, CancellationToken, Task<SendOutcome>> send,
    TimeProvider time,
    CancellationToken stop)
{
    // Later rows wait until some of these are sent.
    private const int KnownRowsMax = 100_000;
    private const int ChainRowsMax = 128;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);

    // After this time, a chain sends no further row. The process may have been frozen, and have lost the lock.
    private static readonly TimeSpan _chainTime = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, KnownRow> _known = [];
    private readonly Dictionary<ChainKey, (Task<Outcome> Task, int Characters)> _sending = [];
    private readonly Dictionary<ChainKey, (RowFailure Cause, long At)> _failed = [];

    /// <summary>The root of the environment whose rows it sends. Any environment sends a row without one.</summary>
    public string Root { get; init; } = Base.NameScope.DefaultRoot;

    /// <summary>Whether the cluster has yet to answer for a row.</summary>
    public bool IsSending => _sending.Count > 0;

    /// <summary>Why the oldest failed row remains; null if no row has failed.</summary>
    public string? Failure => FindReason(isForeign: false);

    /// <summary>Why the oldest row that needs another service remains; null if there is none.</summary>
    public string? ForeignWait => FindReason(isForeign: true);

    /// <summary>Returns the root of a row that is known to belong to another environment; otherwise null.</summary>
    public string? OtherRootOf(long row) =>
        _known.TryGetValue(row, out var known) && !string.Equals(known.Root, Root, StringComparison.Ordinal)
            ? known.Root
            : null;

    /// <summary>Begins to send the next rows. Returns whether it has found any besides failed ones.</summary>
    public async Task<bool> BeginAsync(OutboxTable table)
    {
        var ids = await table.ReadIdsAsync(Math.Min(_known.Count + OutboxTable.RowsMax, KnownRowsMax))
            .ConfigureAwait(false);

        // Another instance can send a row, and an operator can delete it.
        _known.Keys.Except(ids).ToList().ForEach(id => _known.Remove(id));
        await ForgetReusedAsync(table).ConfigureAwait(false);
        _failed.Where(one => !_known.ContainsKey(one.Value.Cause.Row)).ToList().ForEach(one => _failed.Remove(one.Key));
        var rows = await table.ReadAsync([.. ids.Where(id => !_known.ContainsKey(id)).Take(OutboxTable.RowsMax)])
            .ConfigureAwait(false);
        foreach (var row in rows)
        {
            _known[row.Id] = Describe(row);
        }

        // A row after an unknown row could overtake it.
        var chains = Choose(ids.TakeWhile(_known.ContainsKey).Where(id => OtherRootOf(id) is null));
        var isBusy = rows.Count > 0 || chains.Exists(chain => !_failed.ContainsKey(_known[chain[0]].Chain));
        rows.AddRange(await table.ReadAsync([.. chains.SelectMany(chain => chain).Except(rows.Select(row => row.Id))])
            .ConfigureAwait(false));
        var read = rows.ToDictionary(row => row.Id);
        foreach (var chain in chains.Where(chain => read.ContainsKey(chain[0])))
        {
            var own = chain.TakeWhile(read.ContainsKey).Select(id => read[id]).ToList();
            _sending[_known[chain[0]].Chain] = (SendAsync(own), own.Sum(row => row.Characters));
        }

        return isBusy;
    }

    /// <summary>Waits for answers until a time has passed, and returns the rows that were acknowledged.</summary>
    public async Task<List<SqlOutboxRow>> CollectAsync(TimeSpan wait)
    {
        await Task.WhenAll(_sending.Values.Select(Task (one) => one.Task)).WaitAsync(wait, time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        List<SqlOutboxRow> sent = [];
        foreach (var (chain, (task, _)) in _sending.Where(one => one.Value.Task.IsCompleted).ToList())
        {
            var outcome = await task.ConfigureAwait(false);
            sent.AddRange(outcome.Sent);
            _sending.Remove(chain);
            _failed.Remove(chain);
            if (outcome.Failure is { } cause)
            {
                _failed[chain] = (cause, time.GetTimestamp());
            }
        }

        return sent;
    }

    private static KnownRow Describe(SqlOutboxRow row) => new(
        (row.Topic, row.Message?.Key, row.Message?.Key is null ? row.Id : 0),
        row.Characters,
        row.Message?.Id,
        row.Message?.Root);

    private string? FindReason(bool isForeign) => _failed.Values.Select(one => one.Cause)
        .Where(cause => cause.IsForeign == isForeign).MinBy(cause => cause.Row)?.Reason;

    // After a restore or a failover, the database assigns its last IDs again. So if any known ID belongs to another
    // message now, the highest one does.
    private async Task ForgetReusedAsync(OutboxTable table)
    {
        if (_known.Count > 0 && (await table.ReadAsync([_known.Keys.Max()]).ConfigureAwait(false) is not [var last]
            || Describe(last) != _known[last.Id]))
        {
            _known.Clear();
        }
    }

    // Each topic has limits of its own, so one that the cluster does not answer for leaves room for the others.
    private List<List<long>> Choose(IEnumerable<long> ids)
    {
        var used = _sending.GroupBy(one => one.Key.Topic, StringComparer.Ordinal).ToDictionary(
            topic => topic.Key,
            topic => (Chains: topic.Count(), Characters: topic.Sum(one => (long)one.Value.Characters)),
            StringComparer.Ordinal);
        var (chosen, rows, characters) = (new List<List<long>>(), 0, 0L);
        foreach (var chain in ids.GroupBy(id => _known[id].Chain).Where(chain => IsDue(chain.Key))
            .OrderBy(chain => _failed.TryGetValue(chain.Key, out var failure) ? failure.At : long.MinValue)
            .TakeWhile(_ => rows < OutboxTable.RowsMax && characters < OutboxTable.CharactersMax))
        {
            if (used.GetValueOrDefault(chain.Key.Topic)
                is { Chains: < OutboxTable.RowsMax, Characters: < OutboxTable.CharactersMax } topic)
            {
                chosen.Add([.. chain.Take(_failed.ContainsKey(chain.Key) ? 1 : ChainRowsMax)]);
                var size = chosen[^1].Sum(id => (long)_known[id].Characters);
                used[chain.Key.Topic] = (topic.Chains + 1, topic.Characters + size);
                (rows, characters) = (rows + chosen[^1].Count, characters + size);
            }
        }

        return chosen;
    }

    private bool IsDue(ChainKey chain) => !_sending.ContainsKey(chain)
        && (!_failed.TryGetValue(chain, out var failure) || time.GetElapsedTime(failure.At) >= _retryDelay);

    private async Task<Outcome> SendAsync(List<SqlOutboxRow> rows)
    {
        var begin = time.GetTimestamp();
        var entries = rows.Select(row => row.Message).TakeWhile(one => one is not null).OfType<OutboxEntry>().ToArray();
        var sent = 0;
        while (sent < rows.Count && (sent == 0 || time.GetElapsedTime(begin) < _chainTime))
        {
            if (sent == entries.Length)
            {
                return new(rows[..sent], new(rows[sent].Id, $"this version cannot read {NameOf(rows[sent])}"));
            }

            var rest = new ArraySegment<OutboxEntry>(entries, sent, entries.Length - sent);
            var outcome = await send(rest, stop).ConfigureAwait(false);
            sent += outcome.Count;
            if (outcome.Failure is { } failure)
            {
                var row = rows[sent];
                var reason = $"{NameOf(row)} was not sent to {row.Topic}: {failure.Message}";
                return new(rows[..sent], new(row.Id, reason, IsForeign: failure is ForeignRowException));
            }
        }

        return new(rows[..sent], Failure: null);

        static string NameOf(SqlOutboxRow row) => FormattableString.Invariant($"the row {row.Id} of sampan_outbox");
    }

    private readonly record struct KnownRow(ChainKey Chain, int Characters, string? Id, string? Root);

    private sealed record Outcome(List<SqlOutboxRow> Sent, RowFailure? Failure);

    private sealed record RowFailure(long Row, string Reason, bool IsForeign = false);
}
