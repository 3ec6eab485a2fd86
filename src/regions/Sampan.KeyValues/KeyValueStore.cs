using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Sampan.Ambient;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Placement.Rules;
using Sampan.Ranges;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Transactions;
using Sampan.Watches;

namespace Sampan;

/// <summary>
/// A replicated key-value store on disk. Its keys are sorted by bytes, and divided into regions that move between the
/// stores of the cluster. Any thread can use it.
/// </summary>
/// <remarks>
/// <para>
/// A write is durable on a majority when its task completes, and takes effect once, also if the leader fails meanwhile.
/// A failure is a <see cref="RaftException"/>, whose <see cref="RaftException.Outcome"/> says whether the write may
/// still take effect. Cancellation ends the wait, not the write. Such a write never takes effect after a later write
/// of the same key through this object.
/// </para>
/// <para>Keys have 1 to 4,096 bytes, and values up to 1 MiB.</para>
/// </remarks>
public sealed class KeyValueStore
{
    private const string WriteInTransaction = $"A write through the key-value store {RunningTransaction.CannotJoin} "
        + "In a transaction of the same store, write with its KeyTransaction.";

    private readonly RegionRouter _router;
    private readonly LockQueues _locks;
    private readonly Sequences _sequences;
    private readonly IRegionDirectory _directory;
    private readonly WriteCoordinator _writes;
    private readonly TimeSpan _requestTimeout;

    // Two locks that are overwritten at the same time can both warn.
    private bool _hasWarned;

    /// <summary>A client of the regions of this directory.</summary>
    internal KeyValueStore(IRegionDirectory directory, TimeSpan requestTimeout, TimeProvider time)
    {
        _router = new RegionRouter(directory, requestTimeout, time);
        _directory = directory;
        _locks = new LockQueues(time);
        SequenceRecords = new SequenceRecords(this);
        _sequences = new Sequences(this, directory);
        _writes = new WriteCoordinator(_router, directory, time);
        _requestTimeout = requestTimeout;
    }

    /// <summary>Logs a warning. It has no key, because keys can contain personal data.</summary>
    internal Action<string>? Warn { get; init; }

    /// <summary>The keys of the locks that this client renews.</summary>
    internal ConcurrentDictionary<Bytes, KeyLock> HeldLocks { get; } = new();

    /// <summary>Knows which keys are sequences.</summary>
    internal SequenceRecords SequenceRecords { get; }

    /// <summary>The revisions of all regions, for backups.</summary>
    internal StoreRevisions Revisions => new(_router);

    /// <summary>The transaction whose function is the caller.</summary>
    internal KeyTransaction? Running => KeyAttempt.Find(this)?.Keys;

    /// <summary>Names the topics of messages.</summary>
    internal Base.NameScope Scope { get; init; } = Base.NameScope.Default;

    /// <summary>The clock of this client.</summary>
    internal TimeProvider Time => _writes.Time;

    /// <summary>The source of the spans of requests; null if the directory reports them itself.</summary>
    internal ActivitySource? Activities { get; init; }

    /// <summary>Limits the writes in progress; null for a store in this process.</summary>
    internal OwnWrites? Gate { get; init; }

    /// <summary>Returns a key with its value; null if it is absent.</summary>
    /// <param name="key">The key.</param>
    /// <param name="consistency">
    /// <see cref="ReadConsistency.Local"/> needs no other store, but can return an old value.
    /// </param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <remarks>
    /// In the function of a transaction, that transaction protects the read, unless it is local. A protected read
    /// also includes the earlier writes of the transaction.
    /// </remarks>
    public ValueTask<KeyValue?> GetAsync(
        Bytes key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        consistency != ReadConsistency.Local && Running is { } transaction
            ? transaction.GetForStoreAsync(key, cancellation)
            : ReadKeyAsync(key, consistency, cancellation);

    /// <summary>Reads a key outside of any transaction.</summary>
    internal async ValueTask<KeyValue?> ReadKeyAsync(
        Bytes key, ReadConsistency consistency, CancellationToken cancellation)
    {
        Limits.CheckKey(key, nameof(key));
        using var span = StartSpan("kv get");
        var result = await _router.SendAsync(
            key.Memory,
            (Key: key.Memory, Consistency: consistency),
            static (region, read, ended) => region.GetAsync(read.Key, read.Consistency, ended),
            consistency,
            cancellation).ConfigureAwait(false);
        span?.SetStatus(ActivityStatusCode.Unset);
        return RequireDone(result).Found is [{ Revision: > 0 } found] ? KeyValue.Of(key, found) : null;
    }

    /// <summary>
    /// Returns several keys with their values, in the order of the call; null for each that is absent. They show one
    /// point in time, except with <see cref="ReadConsistency.PageByPage"/> or <see cref="ReadConsistency.Local"/>.
    /// </summary>
    /// <inheritdoc cref="GetAsync(Bytes, ReadConsistency, CancellationToken)"/>
    public async Task<IReadOnlyList<KeyValue?>> GetAsync(
        IReadOnlyList<Bytes> keys,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default)
    {
        var isOnePoint = consistency is ReadConsistency.Linearizable or ReadConsistency.Snapshot;
        if (isOnePoint && keys.Count > 1 && Running is not { IsRunning: true })
        {
            foreach (var key in keys)
            {
                Limits.CheckKey(key, nameof(keys));
            }

            using var span = StartSpan("kv get");
            var all = await new SnapshotGet(_writes, keys, cancellation).ReadAsync().ConfigureAwait(false);
            span?.SetStatus(ActivityStatusCode.Unset);
            return all;
        }

        var found = new List<KeyValue?>(keys.Count);
        foreach (var part in keys.Chunk(RegionLimits.KeysMax))
        {
            found.AddRange(await Task.WhenAll(
                part.Select(key => GetAsync(key, consistency, cancellation).AsTask())).ConfigureAwait(false));
        }

        return found;
    }

    /// <summary>Returns all keys that begin with these bytes, in their order.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes, ReadConsistency, CancellationToken)"/>
    public ScanResults<KeyValue> ScanAsync(
        Bytes prefix,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        ScanAsync(prefix, KeyScan.EndOf(prefix), consistency, cancellation);

    /// <summary>Returns the keys from one (inclusive) to another one (exclusive), in their order.</summary>
    /// <remarks>
    /// They show one point in time. A page of one region, with up to 1,000 keys or 1 MiB, takes one read. A longer
    /// scan begins with a snapshot, and throws a <see cref="RaftException"/> if the members lose it. In the function
    /// of a transaction, a scan that is not local is protected like
    /// <see cref="KeyTransaction.ScanAsync(Bytes, Bytes)"/>.
    /// </remarks>
    /// <param name="from">The first key; empty for the first one of the store.</param>
    /// <param name="to">The key after the last one; empty for all that follow.</param>
    /// <param name="consistency">
    /// <see cref="ReadConsistency.PageByPage"/> needs no snapshot, but can return a part of a concurrent write.
    /// <see cref="ReadConsistency.Local"/> needs no other store, but can return old values.
    /// </param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public ScanResults<KeyValue> ScanAsync(
        Bytes from,
        Bytes to,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        new(wanted => NewScan(from, to, RegionQueryKind.Scan, consistency)
            .ReadAsync(wanted, cancellation).Select(PairOf));

    /// <summary>Returns all keys that begin with these bytes, the last one first.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes, ReadConsistency, CancellationToken)"/>
    public ScanResults<KeyValue> ScanBackAsync(
        Bytes prefix,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        ScanBackAsync(prefix, KeyScan.EndOf(prefix), consistency, cancellation);

    /// <summary>
    /// Returns the same keys as <see cref="ScanAsync(Bytes, Bytes, ReadConsistency, CancellationToken)"/>, the last one
    /// first.
    /// </summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes, ReadConsistency, CancellationToken)"/>
    public ScanResults<KeyValue> ScanBackAsync(
        Bytes from,
        Bytes to,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        new(wanted => NewScan(from, to, RegionQueryKind.ScanBack, consistency)
            .ReadAsync(wanted, cancellation).Select(PairOf));

    /// <summary>Returns the keys that begin with these bytes, in their order. No value is transferred.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes, ReadConsistency, CancellationToken)"/>
    public ScanResults<Bytes> ScanKeysAsync(
        Bytes prefix,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        ScanKeysAsync(prefix, KeyScan.EndOf(prefix), consistency, cancellation);

    /// <summary>Returns the keys from one (inclusive) to another one (exclusive). No value is transferred.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes, ReadConsistency, CancellationToken)"/>
    public ScanResults<Bytes> ScanKeysAsync(
        Bytes from,
        Bytes to,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        new(wanted => NewScan(from, to, RegionQueryKind.ScanKeys, consistency)
            .ReadAsync(wanted, cancellation).Select(found => new Bytes(found.Key)));

    /// <summary>Counts the keys that begin with these bytes.</summary>
    /// <inheritdoc cref="CountAsync(Bytes, Bytes, ReadConsistency, CancellationToken)"/>
    public ValueTask<long> CountAsync(
        Bytes prefix,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        CountAsync(prefix, KeyScan.EndOf(prefix), consistency, cancellation);

    /// <summary>Counts the keys from one (inclusive) to another one (exclusive; empty for all that follow).</summary>
    /// <remarks>The stores read all of these keys. The count has the same consistency as a scan.</remarks>
    public ValueTask<long> CountAsync(
        Bytes from,
        Bytes to,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        NewScan(from, to, RegionQueryKind.Count, consistency).ReadAsync(wanted: null, cancellation)
            .Select(found => found.Revision > 0 ? 1L : found.Deleted).SumAsync(cancellation);

    /// <summary>
    /// Returns a key with its present value, or null while it is absent, and then each newer value. A slow caller skips
    /// values, but always gets the last one.
    /// </summary>
    /// <remarks>
    /// Each value comes from a linearizable read. The watch continues through elections, splits, merges and moves. It
    /// throws a <see cref="RaftException"/> if its keys are unavailable for the request timeout, or if the caller loses
    /// its permission. A new watch then begins with the present state.
    /// </remarks>
    /// <param name="key">The key.</param>
    /// <param name="cancellation">Ends the watch with an <see cref="OperationCanceledException"/>.</param>
    public IAsyncEnumerable<KeyValue?> WatchAsync(Bytes key, CancellationToken cancellation = default) =>
        KeyWatch.RunAsync(this, KeyWatch.RangeOf(key, isPrefix: false), cancellation)
            .Select(changes => changes.Written is [var found] ? found : null);

    /// <summary>
    /// Returns the changes of the keys that begin with these bytes. The first result tells the caller to scan the
    /// prefix. Later results have the changed keys, or a range to scan again if the changes are not known, as after an
    /// election. A slow caller skips values, but always gets the last one.
    /// </summary>
    /// <inheritdoc cref="WatchAsync" path="/remarks"/>
    /// <param name="prefix">The prefix; empty for all keys.</param>
    /// <param name="cancellation">Ends the watch with an <see cref="OperationCanceledException"/>.</param>
    public IAsyncEnumerable<KeyChanges> WatchPrefixAsync(Bytes prefix, CancellationToken cancellation = default) =>
        KeyWatch.RunAsync(this, KeyWatch.RangeOf(prefix, isPrefix: true), cancellation);

    /// <summary>Creates a watch, which the caller disposes.</summary>
    internal KeyWatch OpenWatch(Base.KeyRange keys, CancellationToken cancellation) =>
        new(this, _router, keys, cancellation);

    /// <summary>
    /// Reads the first keys of a range that is not empty, and where the rest begins; null if there is none. Backwards,
    /// these are the last keys, and where the rest ends. A page can be empty although keys follow.
    /// </summary>
    internal async ValueTask<(IEnumerable<KeyValue> Found, ReadOnlyMemory<byte>? Next)> ReadPageAsync(
        Base.KeyRange range, int keysMax, bool isBack, ReadConsistency consistency, CancellationToken cancellation)
    {
        var kind = isBack ? RegionQueryKind.ScanBack : RegionQueryKind.Scan;
        var page = await new StoreScan(this, _writes, new KeyScan(range, kind), consistency)
            .ReadPageAsync(keysMax, cancellation).ConfigureAwait(false);
        return (page.Found.Select(PairOf), page.Next);
    }

    /// <summary>Sets the value of a key, and returns the revision of this write.</summary>
    // Otherwise a call with the token `default` would be ambiguous.
    [OverloadResolutionPriority(1)]
    public async ValueTask<ulong> PutAsync(Bytes key, Bytes value, CancellationToken cancellation = default)
    {
        WriteOperation[] writes = [WriteOperation.Put(key.Memory, value.Memory)];
        Limits.Check(writes);
        await CurrentTransaction.RequireNoneAsync(WriteInTransaction).ConfigureAwait(false);
        ProtectLocks(writes);
        using var span = StartSpan("kv put");
        using var ticket = await EnterAsync(writes, cancellation).ConfigureAwait(false);
        var result = await _router.WriteAsync(writes, cancellation).ConfigureAwait(false);
        ticket?.Succeed();
        span?.SetStatus(ActivityStatusCode.Unset);
        return result.Status == RegionStatus.Done ? result.Revision : ResultOf(writes, result).Revision;
    }

    /// <summary>
    /// Sets the value of a key that expires after a time, and returns the revision of this write. From then on, the key
    /// is absent for reads and conditions. See <see cref="KeyWrite.ExpireAfter"/>.
    /// </summary>
    public async ValueTask<ulong> PutAsync(
        Bytes key, Bytes value, TimeSpan timeToLive, CancellationToken cancellation = default) =>
        (await WriteAsync([KeyWrite.Put(key, value).ExpireAfter(timeToLive)], cancellation).ConfigureAwait(false))
        .Revision;

    /// <summary>
    /// Sets the rule of a prefix, in place of its previous rule. With users, this needs the role root. Throws a
    /// <see cref="CommandException"/> if the rule names an unknown zone or contradicts another rule.
    /// </summary>
    public async Task SetRuleAsync(KeyRule rule, CancellationToken cancellation = default)
    {
        await CurrentTransaction.RequireNoneAsync($"A rule {RunningTransaction.CannotJoin}").ConfigureAwait(false);
        await _directory.SetRuleAsync(rule.ToStored(nameof(rule)), cancellation).ConfigureAwait(false);
    }

    /// <summary>Deletes a key, and returns whether it existed.</summary>
    public async ValueTask<bool> DeleteAsync(Bytes key, CancellationToken cancellation = default)
    {
        var result = await WriteAsync([KeyWrite.Delete(key).ReturnPrevious()], cancellation).ConfigureAwait(false);
        return result.Previous[0] is not null;
    }

    /// <summary>
    /// Deletes the keys that begin with these bytes, and returns their number. It deletes up to 1,000 keys at a time,
    /// so after a failure some are deleted. It keeps sequences. The prefix must not be empty.
    /// </summary>
    public ValueTask<long> DeletePrefixAsync(Bytes prefix, CancellationToken cancellation = default) =>
        DeleteRangeAsync(Limits.CheckDeletedPrefix(prefix), KeyScan.EndOf(prefix), cancellation);

    /// <summary>
    /// Deletes the keys from one (inclusive) to another one (exclusive), and returns their number. It deletes up to
    /// 1,000 keys at a time, so after a failure some are deleted. It keeps sequences. An empty end means all keys that
    /// follow.
    /// </summary>
    public async ValueTask<long> DeleteRangeAsync(Bytes from, Bytes to, CancellationToken cancellation = default)
    {
        await CurrentTransaction.RequireNoneAsync(WriteInTransaction).ConfigureAwait(false);
        var range = to.IsEmpty ? Base.KeyRange.From(from.Memory) : Base.KeyRange.Between(from.Memory, to.Memory);
        ProtectLocks(
            [.. HeldLocks.Keys.Where(key => range.Contains(key.Span)).Select(key => KeyWrite.Delete(key).Operation)]);
        using var span = StartSpan("kv delete range");
        var deleted = await new RangeDeletion(this, _router, cancellation).RunAsync(range).ConfigureAwait(false);
        span?.SetStatus(ActivityStatusCode.Unset);
        return deleted;
    }

    /// <summary>
    /// Adds to a counter and returns its new value. It is stored as decimal text, and an absent one counts as 0. Throws
    /// a <see cref="CommandException"/> if the value is not a number, or the sum would be too large.
    /// </summary>
    public async ValueTask<long> AddAsync(Bytes key, long number, CancellationToken cancellation = default)
    {
        var result = await WriteAsync([KeyWrite.Add(key, number).ReturnPrevious()], cancellation)
            .ConfigureAwait(false);
        return number + (result.Previous[0] is { } before ? Limits.ParseNumber(before.Value) : 0);
    }

    /// <summary>
    /// Reserves numbers of a sequence for this caller, and returns the first one. A new sequence begins with 1. Numbers
    /// are never given twice; some are left out if a caller does not use them, or if its transaction rolls back.
    /// </summary>
    /// <remarks>
    /// This also holds after a restore, a recovery or a rescue: from then on, all sequences continue at the time in
    /// microseconds, including new ones. The deletion of a range keeps a sequence; to begin again, delete its key.
    /// </remarks>
    public async ValueTask<long> NextAsync(Bytes sequence, int count = 1, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);

        // As with the sequence of a database, a rollback only leaves numbers out.
        CurrentTransaction.Enter(transaction: null);
        return await _sequences.NextAsync(sequence, count, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc cref="WriteAsync(IReadOnlyList{KeyWrite}, CancellationToken)"/>
    public ValueTask<KeyWriteResult> WriteAsync(params KeyWrite[] operations) => WriteAsync(operations, default);

    /// <summary>
    /// Executes up to 1,024 operations as a whole, or none if a condition is not met. The keys can be in any regions;
    /// a write within one region is faster.
    /// </summary>
    public ValueTask<KeyWriteResult> WriteAsync(
        IReadOnlyList<KeyWrite> operations, CancellationToken cancellation = default)
    {
        var writes = new WriteOperation[operations.Count];
        for (var i = 0; i < writes.Length; i++)
        {
            writes[i] = operations[i].OperationIn(Scope);
        }

        if (Running is { IsRunning: true })
        {
            // The transaction would not protect a write that only checks keys either.
            return ValueTask.FromException<KeyWriteResult>(CurrentTransaction.Refuse(WriteInTransaction));
        }

        return ExecuteAsync(writes, isOfLock: false, cancellation);
    }

    /// <summary>
    /// Runs a function that reads and writes keys, as if no other caller used the store meanwhile. If another write
    /// changes a key or a range that the function has read, the function runs again, so it should have no other
    /// effects. If it throws an exception, nothing is written.
    /// </summary>
    /// <remarks>Its reads and writes together have the limits of one write.</remarks>
    /// <param name="function">Reads and writes through the transaction that it gets.</param>
    /// <param name="timeLimit">
    /// The time for all runs; by default, the request timeout. Afterwards, a <see cref="RaftException"/> names the key
    /// of the last conflict. The limit does not interrupt a commit, which has the request timeout like any write.
    /// </param>
    /// <param name="cancellation">Ends the wait. A transaction that has begun to commit can still take effect.</param>
    public Task<TResult> TransactAsync<TResult>(
        Func<KeyTransaction, Task<TResult>> function,
        TimeSpan? timeLimit = null,
        CancellationToken cancellation = default) =>
        timeLimit <= TimeSpan.Zero || timeLimit > TimeSpan.FromDays(1)
            ? throw new ArgumentOutOfRangeException(
                nameof(timeLimit), $"The time limit is {timeLimit}; it must be above 0 and at most one day.")
            : new TransactionRun(this, _writes, timeLimit ?? _requestTimeout, cancellation).RunAsync(function);

    /// <inheritdoc cref="TransactAsync{TResult}"/>
    public Task TransactAsync(
        Func<KeyTransaction, Task> function, TimeSpan? timeLimit = null, CancellationToken cancellation = default) =>
        TransactAsync(
            async transaction =>
            {
                await function(transaction).ConfigureAwait(false);
                return true;
            },
            timeLimit,
            cancellation);

    /// <inheritdoc cref="WriteCoordinator.WhenIdleAsync"/>
    internal Task WhenIdleAsync() => _writes.WhenIdleAsync();

    /// <summary>Warns, once, that another client has replaced a lock of this client with data.</summary>
    internal void OnLockOverwritten()
    {
        if (!_hasWarned)
        {
            _hasWarned = true;
            Warn?.Invoke("a write changes the key of a held lock, which ends the lock. Give each lock a key that "
                + "stores no data");
        }
    }

    /// <summary>Checks and executes a write.</summary>
    internal async ValueTask<KeyWriteResult> ExecuteAsync(
        WriteOperation[] writes, bool isOfLock, CancellationToken cancellation)
    {
        Limits.Check(writes);
        await RequireNoTransactionAsync(writes).ConfigureAwait(false);
        ProtectLocks(isOfLock ? [] : writes);
        using var span = StartSpan("kv write");

        // A lock must not expire because other writes are waiting.
        using var ticket = isOfLock ? null : await EnterAsync(writes, cancellation).ConfigureAwait(false);
        var result = ResultOf(writes, await _writes.WriteAsync(writes, cancellation).ConfigureAwait(false));
        ticket?.Succeed();
        span?.SetStatus(ActivityStatusCode.Unset);
        return result;
    }

    /// <summary>Checks and executes the write of a transaction with ranges.</summary>
    internal async Task<KeyWriteResult> ExecuteAsync(RangeCommit commit, WriteOperation[] writes)
    {
        if (writes.Length > 0)
        {
            Limits.Check(writes);
        }

        await RequireNoTransactionAsync(writes).ConfigureAwait(false);
        ProtectLocks(writes);
        using var span = StartSpan("kv write");
        using var ticket = await EnterAsync(writes, commit.Cancellation).ConfigureAwait(false);
        var result = await commit.RunAsync(writes).ConfigureAwait(false);
        ticket?.Succeed();
        var outcome = ResultOf(commit.Operations, result);
        span?.SetStatus(ActivityStatusCode.Unset);
        return outcome;
    }

    private static ValueTask RequireNoTransactionAsync(WriteOperation[] writes) =>
        Array.Exists(writes, static write => write.IsChange)
            ? CurrentTransaction.RequireNoneAsync(WriteInTransaction)
            : ValueTask.CompletedTask;

    private ValueTask<WriteTicket?> EnterAsync(WriteOperation[] writes, CancellationToken cancellation) =>
        Gate?.EnterAsync(writes, cancellation) ?? default;

    private void ProtectLocks(ReadOnlySpan<WriteOperation> writes)
    {
        foreach (ref readonly var write in writes)
        {
            if (write.Kind != OperationKind.Check && HeldLocks.ContainsKey(write.Key))
            {
                throw Limits.RefuseWriteToLock(write.Key.Span);
            }
        }
    }

    // The caller clears the status unless it throws. Keys can contain personal data, so spans do not have them.
    private Activity? StartSpan(string name) => Activities?.StartActivity(name, ActivityKind.Client)
        ?.SetTag("db.system.name", "sampan").SetStatus(ActivityStatusCode.Error);

    private static KeyWriteResult ResultOf(WriteOperation[] writes, RegionResult result) =>
        result.Status switch
        {
            RegionStatus.Done => new KeyWriteResult(
                result.Revision, failed: null, PreviousOf(writes, result, first: 0)),
            RegionStatus.ConditionFailed => new KeyWriteResult(
                result.Revision, result.Failed, PreviousOf(writes, result, first: result.Failed))
            {
                IsFailedKeyAbsent = result.Found is [{ Revision: 0 }],
            },
            RegionStatus.NotANumber => throw Limits.RefuseNumber(writes[result.Failed].Key),
            RegionStatus.TooLarge => throw Limits.RefuseTooLarge(
                $"The value of \"{new Bytes(writes[result.Failed].Key)}\" would be above 1 MiB, or the write stores or "
                + "returns more than 4 MiB."),
            RegionStatus.Invalid when writes[result.Failed].IsSend => throw new CommandException(
                $"A region ends within the keys below {OutboxKeys.Prefix}, so it cannot store messages. Remove the "
                + "rules within that prefix, and merge the two regions."),
            _ => throw new CommandException(
                "The region cannot read the write: its stores run a different version of Sampan."),
        };

    /// <summary>
    /// Waits for a lock and takes it. Another caller gets it at the latest a lease after this program has ended.
    /// Throws a <see cref="RaftException"/> if the key is unavailable meanwhile.
    /// </summary>
    /// <remarks>
    /// The callers of one <see cref="KeyValueStore"/> get the lock in the order of their calls. After they have had it
    /// for a second in a row, they leave it free for a moment, and any other client that waits can take it.
    /// </remarks>
    /// <param name="key">The key of the lock. A key with data causes a <see cref="CommandException"/>.</param>
    /// <param name="lease">How long the lock remains after the last renewal; 10 seconds by default.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<KeyLock> LockAsync(
        Bytes key, TimeSpan? lease = null, CancellationToken cancellation = default) =>
        await KeyLock.TakeAsync(this, key, lease, isPatient: true, _locks, cancellation).ConfigureAwait(false)
            ?? throw new UnreachableException("a patient caller returns only with the lock");

    /// <summary>
    /// Takes a lock, or returns null at once if another caller holds it. The lock of a holder that has crashed is free
    /// about ten seconds after its lease has ended.
    /// </summary>
    /// <remarks>This does not wait behind the callers of <see cref="LockAsync"/>.</remarks>
    /// <inheritdoc cref="LockAsync"/>
    public Task<KeyLock?> TryLockAsync(
        Bytes key, TimeSpan? lease = null, CancellationToken cancellation = default) =>
        KeyLock.TakeAsync(this, key, lease, isPatient: false, _locks, cancellation);

    private static KeyValue PairOf(FoundKey found) => KeyValue.Of(found.Key, found);

    private StoreScan NewScan(Bytes from, Bytes to, RegionQueryKind kind, ReadConsistency consistency) =>
        new(this, _writes, KeyScan.Of(from, to, kind), consistency);

    // The result has the keys of the operations from the first one on: of all, or of the one whose condition failed.
    private static KeyValue?[] PreviousOf(WriteOperation[] writes, RegionResult result, int first)
    {
        var previous = new KeyValue?[writes.Length];
        for (var i = first; i < writes.Length && i - first < result.Found.Count; i++)
        {
            if (writes[i].ReturnsPrevious && result.Found[i - first] is { Revision: > 0 } found)
            {
                previous[i] = KeyValue.Of(writes[i].Key, found);
            }
        }

        return previous;
    }

    /// <summary>Returns the result of a read, or throws if the region could not execute it.</summary>
    internal static RegionResult RequireDone(RegionResult result) => result.Status == RegionStatus.Done
        ? result
        : throw new CommandException("The region cannot read the query: its stores run a different version of Sampan.");

    /// <summary>Reads the first page of a scan, outside of any transaction.</summary>
    internal async ValueTask<RegionResult> ReadPageAsync(
        KeyScan scan, int keysMax, ReadConsistency consistency, CancellationToken cancellation)
    {
        var (range, kind) = scan;
        using var span = StartSpan("kv scan");
        var query = RegionFormat.Scan(kind, range.Start.Span, range.IsUnbounded ? default : range.End.Span, keysMax);
        var result = await _router.SendAsync(
            kind == RegionQueryKind.ScanBack ? range.LastKey() : range.Start,
            (Query: query, Consistency: consistency),
            static (region, read, ended) => region.ReadAsync(read.Query, read.Consistency, ended),
            consistency,
            cancellation).ConfigureAwait(false);
        span?.SetStatus(ActivityStatusCode.Unset);
        return RequireDone(result);
    }
}
