using System.Globalization;
using Sampan.Base;

namespace Sampan.Load.Regions;

/// <summary>
/// Numbered keys of 16 bytes with random values, which cannot be compressed. It knows the revision of each key's last
/// write.
/// </summary>
internal sealed class KeySet(KeyValueStore store, char prefix, int count, int valueBytes)
{
    private const int KeyBytes = 16;
    private const int BlockKeys = 32;
    private const int Fillers = 16;

    private readonly ulong[] _revisions = new ulong[count];

    /// <summary>The number of keys.</summary>
    public int Count => count;

    /// <summary>The size of all keys and values.</summary>
    public long SizeBytes => (long)count * (KeyBytes + valueBytes);

    /// <summary>Returns keys of this total size, each with 1 KiB.</summary>
    public static KeySet OfSize(KeyValueStore store, int mebibytes) =>
        new(store, 'k', mebibytes * 1024, 1024 - KeyBytes);

    /// <summary>Returns a key. The order of the keys is that of their numbers.</summary>
    public byte[] KeyOf(int number)
    {
        var key = new byte[KeyBytes];
        key[0] = (byte)prefix;
        number.TryFormat(key.AsSpan(1), out _, "D15", CultureInfo.InvariantCulture);
        return key;
    }

    /// <summary>Puts all keys, in blocks of neighbors whose order is random.</summary>
    public Task FillAsync(CancellationToken cancellation)
    {
        var order = new Prng(1);
        int[] blocks = [.. Enumerable.Range(0, (count + BlockKeys - 1) / BlockKeys).OrderBy(_ => order.Next())];
        var next = -1;
        return Task.WhenAll(Enumerable.Range(0, Fillers).Select(async _ =>
        {
            var random = order.Fork();
            while (Interlocked.Increment(ref next) is var block && block < blocks.Length)
            {
                var first = blocks[block] * BlockKeys;
                await FillAsync(first, Math.Min(BlockKeys, count - first), random, cancellation);
            }
        }));
    }

    /// <summary>Puts a random key.</summary>
    public async ValueTask PutAsync(int caller, Prng random) =>
        await store.PutAsync(KeyOf(random.NextBelow(count)), ValueOf(random));

    /// <summary>Reads a random key, which must exist.</summary>
    public async ValueTask GetAsync(int caller, Prng random)
    {
        var number = random.NextBelow(count);
        if ((await store.GetAsync(KeyOf(number)))?.Value.Length != valueBytes)
        {
            throw new InvalidDataException($"key {number} has no value of {valueBytes} bytes");
        }
    }

    /// <summary>
    /// Puts a random one of the keys that only this caller writes. A condition on its last revision must be met.
    /// </summary>
    public async ValueTask PutOwnAsync(int caller, int callers, bool isConditional, Prng random)
    {
        var number = (random.NextBelow(count / callers) * callers) + caller;
        var put = KeyWrite.Put(KeyOf(number), ValueOf(random));
        var known = _revisions[number];

        // After a failure, the revision is unknown.
        _revisions[number] = 0;
        var done = await store.WriteAsync(isConditional && known > 0 ? put.IfRevision(known) : put);
        _revisions[number] = done.Succeeded
            ? done.Revision
            : throw new InvalidDataException($"key {number} no longer has the revision {known}");
    }

    /// <summary>
    /// Scans all keys through a client, and counts those that are missing or lack the revision of their last write.
    /// </summary>
    public async Task<long> CountWrongAsync(KeyValueStore through, CancellationToken cancellation)
    {
        var right = 0L;
        await foreach (var found in through.ScanAsync($"{prefix}", cancellation: cancellation))
        {
            var known = _revisions[int.Parse(found.Key.Span[1..], CultureInfo.InvariantCulture)];
            right += found.Value.Length == valueBytes && (known == 0 || known == found.Revision) ? 1 : 0;
        }

        return Math.Abs(count - right);
    }

    private async Task FillAsync(int first, int keys, Prng random, CancellationToken cancellation)
    {
        try
        {
            var puts = Enumerable.Range(first, keys).Select(key => KeyWrite.Put(KeyOf(key), ValueOf(random)));
            var done = await store.WriteAsync([.. puts], cancellation);
            _revisions.AsSpan(first, keys).Fill(done.Revision);
        }
        catch (CommandException) when (keys > 1)
        {
            // A region ends within the block.
            await FillAsync(first, keys / 2, random, cancellation);
            await FillAsync(first + (keys / 2), keys - (keys / 2), random, cancellation);
        }
    }

    private byte[] ValueOf(Prng random)
    {
        var value = new byte[valueBytes];
        random.Fill(value);
        return value;
    }
}
