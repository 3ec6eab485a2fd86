using System.Diagnostics.Contracts;
using System.Globalization;
using Sampan.Ambient;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;

namespace Sampan;

/// <summary>
/// A lock that this caller holds, until it is disposed or lost. A paused process can believe that it still holds a lock
/// that another one has taken, so services that the holder changes should check <see cref="FencingToken"/>.
/// </summary>
/// <remarks>
/// <para>
/// The holder writes its key again in each third of the lease. Another caller takes the lock when it has seen the same
/// revision of the key for a lease and a tenth, by its own monotonic clock. So clocks need not be equal. The key
/// also expires, for callers that do not wait. That is later by more than the clocks of members can differ.
/// </para>
/// <para>The value of the key: the lease in milliseconds, a space, and random bits of the holder.</para>
/// </remarks>
public sealed class KeyLock : IAsyncDisposable
{
    private static readonly TimeSpan _defaultLease = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _shortestLease = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _longestLease = TimeSpan.FromDays(1);
    private static readonly TimeSpan _clockMargin = TimeSpan.FromSeconds(10);

    private readonly KeyValueStore _store;
    private readonly Bytes _key;
    private readonly Bytes _value;
    private readonly TimeSpan _lease;
    private readonly LockQueues _queues;
    private readonly long _seriesBegin;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _lost;
    private readonly CancellationTokenSource _released = new();
    private readonly Task _renewing;

    // When the key expires after the latest write of this holder. The release reads it after the last renewal.
    private DateTimeOffset? _expiresAt;

    private KeyLock(
        KeyValueStore store, Bytes key, Bytes value, TimeSpan lease, LockQueues queues, Taken taken)
    {
        _store = store;
        _key = key;
        _value = value;
        _lease = lease;
        _queues = queues;
        _seriesBegin = taken.SeriesBegin;
        _time = queues.Time;
        _expiresAt = taken.Result.Previous[1]?.ExpiresAt;
        FencingToken = taken.Result.Revision;
        Lost = (_lost = new CancellationTokenSource(Left(taken.Begin), _time)).Token;
        store.HeldLocks[key] = this;
        Lost.UnsafeRegister(_ => Unregister(), state: null);
        _renewing = RenewAsync(taken);
    }

    /// <summary>
    /// Rises with each holder. A service that gets it with each request refuses requests with a smaller token than the
    /// largest that it has seen. For writes to the same key-value store, use <see cref="CheckHeld"/> instead.
    /// </summary>
    public ulong FencingToken { get; }

    /// <summary>
    /// Canceled when the lock may belong to another caller, because it could not be renewed in time. The holder must
    /// then stop what the lock protects.
    /// </summary>
    public CancellationToken Lost { get; }

    /// <summary>
    /// Returns an operation whose condition holds until this lock is released, expires or has another holder. Add it
    /// to a write or a transaction, so that a former holder changes no keys.
    /// </summary>
    [Pure]
    public KeyWrite CheckHeld() => KeyWrite.Check(_key).IfValue(_value);

    /// <summary>Waits for the lock and takes it. A caller that is not patient gets null if a holder works.</summary>
    internal static async Task<KeyLock?> TakeAsync(
        KeyValueStore store,
        Bytes key,
        TimeSpan? lease,
        bool isPatient,
        LockQueues queues,
        CancellationToken cancellation)
    {
        var length = lease ?? _defaultLease;
        if (length < _shortestLease || length > _longestLease)
        {
            throw new ArgumentOutOfRangeException(
                nameof(lease), $"The lease is {length}; it must be from {_shortestLease} to {_longestLease}.");
        }

        await CurrentTransaction.RequireNoneAsync(RunningTransaction.LockProblem).ConfigureAwait(false);

        // The queue outlasts the call, after which the caller may reuse its bytes.
        Bytes name = key.ToArray();
        return isPatient
            ? await queues.RunAsync(name, TakeAsync, cancellation).ConfigureAwait(false)
            : await TakeAsync(new LockQueues.Callers()).ConfigureAwait(false);

        Task<KeyLock?> TakeAsync(LockQueues.Callers queue) =>
            WaitAsync(store, name, length, isPatient, queues, queue, cancellation);
    }

    /// <summary>Releases the lock, so that another caller can take it at once.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_released.IsCancellationRequested)
        {
            return;
        }

        // A release cannot throw, or the lock would stay held.
        CurrentTransaction.Enter(transaction: null);
        Unregister();
        await _released.CancelAsync().ConfigureAwait(false);
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await TryChangeAsync(KeyWrite.Delete(_key), CancellationToken.None).ConfigureAwait(false);
            _queues.OnReleased(_key, _seriesBegin);
        }
        catch (RaftException)
        {
            // The lock ends with its lease.
        }
        catch (ObjectDisposedException)
        {
            // The same, if the client was disposed first.
        }

        _lost.Dispose();
        _released.Dispose();
    }

    private static async Task<KeyLock?> WaitAsync(
        KeyValueStore store,
        Bytes key,
        TimeSpan lease,
        bool isPatient,
        LockQueues queues,
        LockQueues.Callers queue,
        CancellationToken cancellation)
    {
        var time = queues.Time;
        Bytes value = string.Create(
            CultureInfo.InvariantCulture, $"{(long)lease.TotalMilliseconds} {Guid.NewGuid():N}");
        var put = KeyWrite.Put(key, value).ExpireAfter((lease * 1.1) + _clockMargin);
        while (true)
        {
            var (begin, released) = (time.GetTimestamp(), queues.NextRelease(queue));
            var current = await store.ReadKeyAsync(key, ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false);
            if (current?.Revision != queue.Seen.Revision)
            {
                // A stored lock can lack an expiry time. Then only a renewal shows that its holder works.
                if (!isPatient && current is not null && (current.ExpiresAt is not null || queue.Seen.Revision > 0))
                {
                    _ = LeaseIn(current);
                    return null;
                }

                // The lease of this holder is not older than this read.
                queue.Seen = (current?.Revision ?? 0, time.GetTimestamp());
            }

            if ((current is not { } holder || time.GetElapsedTime(queue.Seen.Since) > LeaseIn(holder) * 1.1)
                && queues.BeginOfSeries(queue) is { } series)
            {
                // If this write were canceled, it could take a lock that no caller holds.
                var take = put.IfRevision(current?.Revision ?? 0);
                var result = await store.ExecuteAsync(WithExpiryTime(take), isOfLock: true, CancellationToken.None)
                    .ConfigureAwait(false);
                if (result.Succeeded)
                {
                    return new KeyLock(store, key, value, lease, queues, new(result, begin, series, put));
                }

                if (!isPatient)
                {
                    return null;
                }
            }

            await released.WaitAsync(LockQueues.DrawDelay(), time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    // The second operation returns the key as the first one has left it.
    private static WriteOperation[] WithExpiryTime(KeyWrite change) =>
        [change.Operation, WriteOperation.Check(change.Operation.Key).ReturnPrevious()];

    private static TimeSpan LeaseIn(KeyValue holder) => FindLease(holder)
        ?? throw new CommandException($"The key \"{holder.Key}\" has a value that is not a lock. Use another key.");

    private static TimeSpan? FindLease(KeyValue holder) =>
        holder.Value.ToString().Split(' ', 2) is [var number, { Length: 32 } bits]
        && Guid.TryParseExact(bits, "N", out _)
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
        && TimeSpan.FromMilliseconds(milliseconds) is var lease && lease >= _shortestLease && lease <= _longestLease
            ? lease
            : null;

    private void Unregister() => _store.HeldLocks.TryRemove(KeyValuePair.Create(_key, this));

    // Returns false if the key no longer stores this lock.
    private async Task<bool> TryChangeAsync(KeyWrite change, CancellationToken cancellation)
    {
        var result = await _store.ExecuteAsync(
            WithExpiryTime(change.IfValue(_value).ReturnPrevious()), isOfLock: true, cancellation)
            .ConfigureAwait(false);
        if (result.Succeeded)
        {
            _expiresAt = result.Previous[1]?.ExpiresAt;
        }
        else if (result.Previous[0] is { } found && FindLease(found) is null)
        {
            _store.OnLockOverwritten();
            await KeepAsync(found, cancellation).ConfigureAwait(false);
        }

        return result.Succeeded;
    }

    // An append, and a put that keeps the expiry time, have inherited that time from the lock. Without the lock, their
    // data would have stayed.
    private async Task KeepAsync(KeyValue found, CancellationToken cancellation)
    {
        for (var data = found; data is { ExpiresAt: not null } && data.ExpiresAt == _expiresAt;)
        {
            var isAppended = data.Value.Span.StartsWith(_value.Span);
            var value = isAppended ? data.Value.Memory[_value.Length..] : data.Value.Memory;
            var keep = KeyWrite.Put(_key, value).IfRevision(data.Revision).ReturnPrevious();
            var result = await _store.ExecuteAsync([keep.Operation], isOfLock: true, cancellation)
                .ConfigureAwait(false);
            data = result.Succeeded ? null : result.Previous[0];
        }
    }

    private TimeSpan Left(long begin)
    {
        var left = _lease - _time.GetElapsedTime(begin);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private async Task RenewAsync(Taken taken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_released.Token, _lost.Token);
        while (true)
        {
            await Task.Delay(_lease / 3, _time, ended.Token).ConfigureAwait(false);
            var begin = _time.GetTimestamp();
            try
            {
                // The value belongs to this holder only, so this also succeeds after a renewal whose answer was lost.
                if (!await TryChangeAsync(taken.Put, ended.Token).ConfigureAwait(false))
                {
                    await _lost.CancelAsync().ConfigureAwait(false);
                    return;
                }

                _lost.CancelAfter(Left(begin));
            }
            catch (RaftException)
            {
                // The next attempt may succeed before the lease ends.
            }
        }
    }

    private readonly record struct Taken(KeyWriteResult Result, long Begin, long SeriesBegin, KeyWrite Put);
}
