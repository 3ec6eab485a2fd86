using Sampan.Base;
using Sampan.Health;

namespace Sampan.Members;

/// <summary>The answer to <see cref="Question.Claim"/>.</summary>
/// <param name="Stage">What the store has of the group.</param>
/// <param name="Ticket">Identifies the claim that the store holds; 0 without one.</param>
/// <param name="Voters">The voters of the store's replica, in ascending order.</param>
internal sealed record ClaimAnswer(ReplicaStage Stage, ulong Ticket, IReadOnlyList<ulong> Voters)
{
    /// <summary>Decodes an answer. That of an earlier release is empty, and counts as unprepared.</summary>
    public static ClaimAnswer Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        var answer = new ClaimAnswer(
            (ReplicaStage)reader.Byte((byte)ReplicaStage.Removed), reader.UInt64(), StoreList.Read(ref reader));
        return reader.IsDamaged ? new ClaimAnswer(ReplicaStage.Unprepared, 0, []) : answer;
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode() => [(byte)Stage, .. StoreQuestions.Encode(Ticket), .. StoreList.Encode(Voters)];
}
