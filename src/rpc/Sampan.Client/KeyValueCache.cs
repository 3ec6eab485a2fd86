using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Caching.Distributed;
using Sampan.Ambient;
using Sampan.Calls;
using Sampan.Earlier;
using Sampan.MultiRaft.Abstractions;

namespace Sampan;

/// <summary>
/// A cache whose entries are keys that expire. A value consists of the format (1) = 1, the sliding expiration in
/// ticks (8), the absolute expiration in ticks (8), and the caller's bytes; 0 stands for no expiration. Any thread.
/// </summary>
internal sealed class KeyValueCache(KeyValueStore store, string prefix, TimeProvider time) : IDistributedCache
{
    private const byte Format = 1;
    private const int SlidingAt = 1, AbsoluteAt = 9, HeaderBytes = 17;

    // The limit of the store.
    private const int KeyBytesMax = 4096;

    private readonly OutageGate _gate = new(time);

    /// <summary>The entries that replace those below the prefix while they exist; null if there are none.</summary>
    public UnownedEntries? Earlier { get; init; }

    /// <summary>Whether a value has the format of an entry.</summary>
    public static bool IsEntry(Bytes value) => value is { Length: >= HeaderBytes, Span: [Format, ..] };

    /// <summary>Returns the key of an entry. No text has the byte 0xFF, so a hash never equals a short key.</summary>
    public static Bytes KeyOf(string prefix, string key)
    {
        var whole = Encoding.UTF8.GetBytes(prefix + (key ?? throw new ArgumentNullException(nameof(key))));
        return whole.Length <= KeyBytesMax
            ? whole
            : (byte[])[.. Encoding.UTF8.GetBytes(prefix), 0xFF, .. SHA256.HashData(whole)];
    }

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        if (TryFindPending(key, out var pending))
        {
            return pending?[HeaderBytes..];
        }

        // This method is outside of the caller's transaction, with which each renewal would conflict.
        CurrentTransaction.Enter(transaction: null);

        // Another value is a miss, so the application replaces it.
        var found = await _gate.CallAsync(() => FindAsync(key, token)).ConfigureAwait(false);
        if (found is not { Value: var value } || !IsEntry(value))
        {
            return null;
        }

        if (BinaryPrimitives.ReadInt64LittleEndian(value.Span[SlidingAt..]) > 0 && LifeOf(value) is { } life)
        {
            try
            {
                // If the condition fails, another caller has just renewed, replaced or removed the entry.
                var renewal = KeyWrite.Append(found.Key, default).IfRevision(found.Revision).ExpireAfter(life);
                await _gate.CallAsync(() => store.WriteAsync([renewal], token)).ConfigureAwait(false);
            }
            catch (RaftException refusal) when (refusal.Code == RaftErrorCode.NoSpace)
            {
                // The entry can be read until it expires.
            }
        }

        return value.Span[HeaderBytes..].ToArray();
    }

    /// <inheritdoc/>
    public async Task SetAsync(
        string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        var now = time.GetUtcNow();
        var end = options.AbsoluteExpirationRelativeToNow is { } relative
            ? now + Limit(relative.Ticks)
            : options.AbsoluteExpiration;
        if (end <= now)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), $"AbsoluteExpiration is {end:u}; it must be in the future.");
        }

        byte[] entry = [Format, .. new byte[HeaderBytes - 1], .. value];
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(SlidingAt), options.SlidingExpiration?.Ticks ?? 0);
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(AbsoluteAt), end?.UtcTicks ?? 0);
        await JoinOrStoreAsync(key, entry, token).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task RefreshAsync(string key, CancellationToken token = default) => GetAsync(key, token);

    /// <inheritdoc/>
    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        if (CurrentTransaction.Value is { IsOpen: true })
        {
            // HybridCache reads without the context of its caller, so it would not see a removal that only waits. This
            // also fails the transaction while the cache is unavailable. Other callers can store the old value again
            // until the commit, so the removal is repeated.
            await StoreAsync(key, entry: null, token).ConfigureAwait(false);
        }

        await JoinOrStoreAsync(key, entry: null, token).ConfigureAwait(false);
    }

    // The interface has synchronous methods, but the store has none.
#pragma warning disable RS0030, VSTHRD002
    /// <inheritdoc/>
    public byte[]? Get(string key) => GetAsync(key).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public void Remove(string key) => RemoveAsync(key).GetAwaiter().GetResult();
#pragma warning restore RS0030, VSTHRD002

    /// <inheritdoc/>
    public void Refresh(string key) => Get(key);

    private static TimeSpan Limit(long ticks) => new(Math.Clamp(ticks, 1, KeyWrite.TimeToLiveMax.Ticks));

    // A null entry removes the key.
    private async Task JoinOrStoreAsync(string key, byte[]? entry, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (!await CurrentTransaction.TryJoinAsync(one => new(one.TryJoin(() => Add(one)))).ConfigureAwait(false))
        {
            await StoreAsync(key, entry, token).ConfigureAwait(false);
        }

        void Add(RunningTransaction transaction)
        {
            var pending = transaction.StateOf<Dictionary<string, byte[]?>>(this);
            if (pending.Count == 0)
            {
                transaction.AfterCommit(() => Task.WhenAll(pending.Select(one => FollowAsync(one.Key, one.Value))));

                // It is unknown which entries follow the savepoint. A removal is right for all of them.
                transaction.AfterSavepointRollback(() => pending.Keys.ToList().ForEach(one => pending[one] = null));
            }

            pending[key] = entry;
        }
    }

    private bool TryFindPending(string key, out byte[]? entry)
    {
        byte[]? found = null;
        var isPending = false;
        for (var one = CurrentTransaction.Value; one is not null && !isPending; one = one.Outer)
        {
            one.TryJoin(() => isPending = one.StateOf<Dictionary<string, byte[]?>>(this).TryGetValue(key, out found));
        }

        entry = found;
        return isPending;
    }

    // The transaction has committed, so an exception would make its caller repeat it.
    private async Task FollowAsync(string key, byte[]? entry)
    {
        var storing = JoinOrStoreAsync(key, entry, CancellationToken.None);
        await storing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (storing.Exception?.InnerException is { } failure)
        {
            store.Warn?.Invoke("a transaction has committed, but its change of the cache has failed, so the entry can "
                + $"be outdated until it expires: {PlainText.Line(failure.Message)}");
        }
    }

    private async Task StoreAsync(string key, byte[]? entry, CancellationToken token)
    {
        CurrentTransaction.Enter(transaction: null);
        await _gate.CallAsync(() => ChangeAsync(key, Change, token)).ConfigureAwait(false);

        KeyWrite Change(Bytes stored)
        {
            if (entry is null)
            {
                return KeyWrite.Delete(stored);
            }

            var put = KeyWrite.Put(stored, entry);
            return LifeOf(entry) is { } life ? put.ExpireAfter(life) : put;
        }
    }

    private async ValueTask<KeyValue?> FindAsync(string key, CancellationToken token)
    {
        var own = store.GetAsync(KeyOf(prefix, key), cancellation: token);
        if (Earlier is null)
        {
            return await own.ConfigureAwait(false);
        }

        var found = await Task.WhenAll(Earlier.FindAsync(key, token), own.AsTask()).ConfigureAwait(false);
        return found[0] ?? found[1];
    }

    private async ValueTask<KeyWriteResult> ChangeAsync(
        string key, Func<Bytes, KeyWrite> change, CancellationToken token)
    {
        var own = KeyOf(prefix, key);
        if (Earlier is not null && await Earlier.FindAsync(key, token).ConfigureAwait(false) is { } earlier)
        {
            return await store.WriteAsync([change(earlier.Key), KeyWrite.Delete(own)], token).ConfigureAwait(false);
        }

        return await store.WriteAsync([change(own)], token).ConfigureAwait(false);
    }

    private TimeSpan? LifeOf(Bytes entry)
    {
        var sliding = BinaryPrimitives.ReadInt64LittleEndian(entry.Span[SlidingAt..]);
        var absolute = BinaryPrimitives.ReadInt64LittleEndian(entry.Span[AbsoluteAt..]);
        var left = absolute > 0 ? absolute - time.GetUtcNow().UtcTicks : long.MaxValue;
        return sliding > 0 ? Limit(Math.Min(sliding, left)) : absolute > 0 ? Limit(left) : null;
    }
}
