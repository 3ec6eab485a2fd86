using Sampan.Base;
using Sampan.Model;

namespace Sampan.Members;

/// <summary>Lists of store IDs, in questions and answers.</summary>
internal static class StoreList
{
    /// <summary>Returns the stores of the voters, in ascending order.</summary>
    public static ulong[] VotersOf(Configuration members) =>
    [
        .. members.Members.ToArray().Where(one => members.IsVoter(one.Replica)).Select(one => one.Store.Value)
            .Distinct().Order(),
    ];

    /// <summary>Encodes a list with its length.</summary>
    public static byte[] Encode(IReadOnlyCollection<ulong> stores)
    {
        var writer = new ByteWriter();
        writer.ShortCount(stores.Count);
        writer.UInt64([.. stores]);
        return writer.Finish();
    }

    /// <summary>Reads a list.</summary>
    public static ulong[] Read(ref ByteReader reader)
    {
        var stores = new List<ulong>();
        for (var left = reader.ShortCount(); left > 0 && !reader.IsDamaged; left--)
        {
            stores.Add(reader.UInt64());
        }

        return [.. stores];
    }
}
