using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Caching.Distributed;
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
        // This method is outside of the caller's transaction, with which each renewal would conflict.
        store.Running.Value = null;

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
        await _gate.CallAsync(() => ChangeAsync(key, Put, token)).ConfigureAwait(false);

        KeyWrite Put(Bytes stored) =>
            LifeOf(entry) is { } life ? KeyWrite.Put(stored, entry).ExpireAfter(life) : KeyWrite.Put(stored, entry);
    }

    /// <inheritdoc/>
    public Task RefreshAsync(string key, CancellationToken token = default) => GetAsync(key, token);

    /// <inheritdoc/>
    public Task RemoveAsync(string key, CancellationToken token = default) =>
        _gate.CallAsync(() => ChangeAsync(key, KeyWrite.Delete, token));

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
