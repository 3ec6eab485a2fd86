using Sampan.Base;
using Sampan.Health;

namespace Sampan.Members;

/// <summary>The answer to <see cref="Question.Summary"/>.</summary>
/// <param name="Fitness">How well the store suits another replica.</param>
/// <param name="Groups">The number of its replicas.</param>
/// <param name="FirstDeclared">The lowest of its declared groups that has had a leader; 0 without one.</param>
/// <param name="Members">The stores that its groups have.</param>
/// <param name="Listed">The stores in its settings.</param>
internal sealed record StoreSummary(
    StoreFitness Fitness, ulong Groups, ulong FirstDeclared, IReadOnlyList<ulong> Members, IReadOnlyList<ulong> Listed)
{
    /// <summary>Decodes an answer; null for the empty answer of an earlier release.</summary>
    public static StoreSummary? TryDecode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        var summary = new StoreSummary(
            (StoreFitness)reader.Byte(),
            reader.UInt64(),
            reader.UInt64(),
            StoreList.Read(ref reader),
            StoreList.Read(ref reader));
        return reader.IsDamaged ? null : summary;
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode() =>
    [
        (byte)Fitness, .. StoreQuestions.Encode(Groups, FirstDeclared),
        .. StoreList.Encode(Members), .. StoreList.Encode(Listed),
    ];
}
