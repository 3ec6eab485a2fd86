using Sampan.Base;
using Sampan.Health;

namespace Sampan.Members;

/// <summary>The answer to <see cref="Question.Replica"/>.</summary>
internal sealed record ReplicaAnswer(
    bool IsRunning,
    ulong CommitIndex,
    ulong AppliedIndex,
    IReadOnlyList<ulong> Stores,
    IReadOnlyList<ulong> Voters,
    ulong HighestCommitted,
    bool IsDeclared)
{
    /// <summary>Decodes an answer; null if it is damaged.</summary>
    public static ReplicaAnswer? TryDecode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        var answer = new ReplicaAnswer(
            reader.Flag(),
            reader.UInt64(),
            reader.UInt64(),
            ReadStores(ref reader),
            ReadStores(ref reader),
            reader.UInt64(),
            reader.Flag());
        return reader.IsDamaged ? null : answer;
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode() =>
    [
        IsRunning ? (byte)1 : (byte)0, .. StoreQuestions.Encode(CommitIndex, AppliedIndex),
        (byte)Stores.Count, .. StoreQuestions.Encode([.. Stores]),
        (byte)Voters.Count, .. StoreQuestions.Encode([.. Voters, HighestCommitted]),
        IsDeclared ? (byte)1 : (byte)0,
    ];

    private static ulong[] ReadStores(ref ByteReader reader)
    {
        var stores = new ulong[reader.Byte()];
        for (var i = 0; i < stores.Length; i++)
        {
            stores[i] = reader.UInt64();
        }

        return stores;
    }
}
