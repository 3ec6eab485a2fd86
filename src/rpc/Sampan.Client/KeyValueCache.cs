using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Caching.Distributed;
using Sampan.Calls;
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

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        // This method is outside of the caller's transaction, with which each renewal would conflict.
        store.Running.Value = null;

        // Another value is a miss, so the application replaces it.
        var found = await _gate.CallAsync(() => store.GetAsync(KeyOf(key), cancellation: token)).ConfigureAwait(false);
        if (found is not { Value: { Length: >= HeaderBytes, Span: [Format, ..] } value })
        {
            return null;
        }

        if (BinaryPrimitives.ReadInt64LittleEndian(value.Span[SlidingAt..]) > 0 && LifeOf(value) is { } life)
        {
            try
            {
                // If the condition fails, another caller has just renewed, replaced or removed the entry.
                var renewal = KeyWrite.Append(found.Key, default).IfRevision(found.Revision).ExpireAfter(life);
                await WriteAsync(renewal, token).ConfigureAwait(false);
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
        var put = KeyWrite.Put(KeyOf(key), entry);
        await WriteAsync(LifeOf(entry) is { } life ? put.ExpireAfter(life) : put, token).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task RefreshAsync(string key, CancellationToken token = default) => GetAsync(key, token);

    /// <inheritdoc/>
    public Task RemoveAsync(string key, CancellationToken token = default) =>
        WriteAsync(KeyWrite.Delete(KeyOf(key)), token);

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

    private async Task WriteAsync(KeyWrite write, CancellationToken token) =>
        await _gate.CallAsync(() => store.WriteAsync([write], token)).ConfigureAwait(false);

    // The byte 0xFF occurs in no text, so a hash never equals a short key.
    private Bytes KeyOf(string key)
    {
        var whole = Encoding.UTF8.GetBytes(prefix + (key ?? throw new ArgumentNullException(nameof(key))));
        return whole.Length <= KeyBytesMax
            ? whole
            : (byte[])[.. Encoding.UTF8.GetBytes(prefix), 0xFF, .. SHA256.HashData(whole)];
    }

    private TimeSpan? LifeOf(Bytes entry)
    {
        var sliding = BinaryPrimitives.ReadInt64LittleEndian(entry.Span[SlidingAt..]);
        var absolute = BinaryPrimitives.ReadInt64LittleEndian(entry.Span[AbsoluteAt..]);
        var left = absolute > 0 ? absolute - time.GetUtcNow().UtcTicks : long.MaxValue;
        return sliding > 0 ? Limit(Math.Min(sliding, left)) : absolute > 0 ? Limit(left) : null;
    }
}
