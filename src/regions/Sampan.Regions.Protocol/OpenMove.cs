using Sampan.Base;
using Sampan.Model;

namespace Sampan.Regions.Protocol;

/// <summary>
/// The transfer of a chunk to another region. The source region and its version identify it.
/// </summary>
/// <param name="Target">The target region.</param>
/// <param name="Version">The version of the source region when the move began.</param>
/// <param name="Chunk">The keys, at one end of the range of the source region.</param>
internal readonly record struct OpenMove(GroupId Target, ulong Version, KeyRange Chunk)
{
    /// <summary>Writes target region (8), version (8), chunk.</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.UInt64(Target.Value, Version);
        writer.Range(Chunk);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote. A missing chunk is an empty one.</summary>
    public static OpenMove ReadFrom(ref ByteReader reader) =>
        new(new GroupId(reader.UInt64()), reader.UInt64(), reader.Range() ?? KeyRange.Between(default, default));
}
