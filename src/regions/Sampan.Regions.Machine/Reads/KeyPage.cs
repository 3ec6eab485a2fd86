using Sampan.Engine;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Reads;

/// <summary>Reads one page for any kind of scan.</summary>
internal static class KeyPage
{
    /// <summary>Returns the keys that have not expired, and where the rest begins; null if the cursor ended.</summary>
    public static (List<FoundKey> Found, ReadOnlyMemory<byte>? Next) Read(
        IStorageCursor cursor, RegionQueryKind kind, int keysMax, long timeTicks)
    {
        var isCount = kind == RegionQueryKind.Count;
        List<FoundKey> found = isCount ? [default] : [];
        var (bytes, visitedBytes) = (0, 0);
        ReadOnlyMemory<byte> last = default;
        for (var visited = 0; cursor.Next(); visited++)
        {
            var key = RegionKeys.KeyOf(cursor.Key);
            if ((found.Count == keysMax && !isCount) || bytes >= RegionLimits.PageBytes
                || visited == RegionLimits.VisitedMax || visitedBytes >= RegionLimits.VisitedBytesMax)
            {
                return (found, kind == RegionQueryKind.ScanBack ? last : key);
            }

            var stored = StoredValue.Decode(cursor.Value);
            last = key;
            visitedBytes += stored.Value.Length;
            if (stored.HasExpired(timeTicks))
            {
                continue;
            }

            if (isCount)
            {
                found[0] = Count(found[0], stored);
                continue;
            }

            var value = kind == RegionQueryKind.ScanKeys ? default : stored.Value;
            found.Add(new FoundKey(key, stored.Revision, value) { ExpiresTicks = stored.ExpiresTicks });
            bytes += key.Length + value.Length;
        }

        return (found, default(ReadOnlyMemory<byte>?));
    }

    private static FoundKey Count(in FoundKey counted, in StoredValue stored) => counted with
    {
        Deleted = counted.Deleted + 1,
        ExpiresTicks = counted.ExpiresTicks == 0 || stored.HasExpired(counted.ExpiresTicks)
            ? stored.ExpiresTicks
            : counted.ExpiresTicks,
    };
}
