using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Transactions;

/// <summary>
/// Estimates which key of a write is the busiest. That key becomes the home, which takes no intent, so any number of
/// transfers can go to one account at the same time. Not thread-safe.
/// </summary>
internal sealed class KeyHeat
{
    private const int Slots = 4096;

    // Recent uses by the hash of the key. All are halved from time to time.
    private readonly int[] _uses = new int[Slots];
    private int _counted;

    /// <summary>Counts a write, and returns the position of its busiest key. Checks can share a key.</summary>
    public int ChooseHome(WriteOperation[] writes)
    {
        // The decision stores the messages, which gives them the order of the commits.
        if (Array.FindIndex(writes, static write => write.IsSend) is >= 0 and var message)
        {
            return message;
        }

        var (home, most) = (0, -1);
        for (var i = 0; i < writes.Length; i++)
        {
            var uses = Add(writes[i].Key.Span, writes[i].IsChange ? 1 : 0);

            // Opposite transfers get the same home, so that neither holds an intent while it waits for the other.
            if (uses > most || (uses == most && writes[i].Key.Span.SequenceCompareTo(writes[home].Key.Span) < 0))
            {
                (home, most) = (i, uses);
            }
        }

        return home;
    }

    private int Add(ReadOnlySpan<byte> key, int weight)
    {
        if ((_counted += weight) >= Slots)
        {
            _counted = 0;
            foreach (ref var uses in _uses.AsSpan())
            {
                uses /= 2;
            }
        }

        return _uses[Crc32C.Of(key) % Slots] += weight;
    }
}
