using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Keys;
using Sampan.Etcd.Machine.Watches;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport.Levels;

namespace Sampan.Etcd.Machine.Tests.Watches;

/// <summary>Purpose: exactly the watchers of a key are found, and the search does not look at all others.</summary>
public sealed class WatcherIndexTests
{
    private readonly WatchStream _stream = new WatchTable(new WatchOptions { Seed = 1 }).Open();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Level", "Sweep")]
    public void The_watchers_of_a_key_are_those_whose_range_contains_it(ulong seed)
    {
        var prng = new Prng(seed);
        var index = new WatcherIndex(seed);
        var all = new List<Watcher>();
        for (var step = 0; step < TestLevel.Cases(4_000); step++)
        {
            if (all.Count > 0 && prng.Chance(step < 2_000 ? 1u : 3u, 4))
            {
                var position = prng.NextBelow(all.Count);
                index.Remove(all[position]);
                all.RemoveAt(position);
            }
            else
            {
                var watcher = NewWatcher(prng, step);
                index.Add(watcher);
                all.Add(watcher);
            }

            var key = Key(prng).Memory;
            var found = new List<Watcher>();
            index.Find(key, found);
            Assert.Equal(
                all.Where(watcher => watcher.Range.Contains(key.Span)).Select(watcher => watcher.Id),
                found.Select(watcher => watcher.Id).Order());
        }
    }

    private Watcher NewWatcher(Prng prng, long id)
    {
        while (true)
        {
            var request = new WatchCreateRequest
            {
                Key = Key(prng),
                RangeEnd = prng.NextBelow(6) switch
                {
                    0 => ByteString.CopyFrom(0),
                    < 4 => Key(prng),
                    _ => ByteString.Empty,
                },
            };
            var range = EtcdRanges.Of(request.Key, request.RangeEnd);
            if (!range.IsEmpty)
            {
                return new Watcher(_stream, id, request, range, next: 1);
            }
        }
    }

    // Few different bytes, so that ranges contain each other and have common limits.
    private static ByteString Key(Prng prng)
    {
        var key = new byte[1 + prng.NextBelow(12)];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = (byte)prng.NextBelow(3);
        }

        return ByteString.CopyFrom(key);
    }
}
