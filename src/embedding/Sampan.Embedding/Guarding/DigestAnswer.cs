using Sampan.Base;
using Sampan.Health;

namespace Sampan.Guarding;

/// <summary>The answer to <see cref="Question.Digest"/>: what a replica had at a check entry.</summary>
/// <param name="Trust">How far the replica trusts its state now.</param>
/// <param name="IsPending">Whether it will have a digest, or another trust, when it has applied more.</param>
/// <param name="CopiedIndex">Its <see cref="ReplicaFacts.CopiedIndex"/>.</param>
/// <param name="Digest">The bytes of its digest; empty if it has none for that entry.</param>
/// <param name="Build">Its <see cref="GuardRules.Build"/>.</param>
internal readonly record struct DigestAnswer(
    Trust Trust, bool IsPending, ulong CopiedIndex, ReadOnlyMemory<byte> Digest, uint Build)
{
    /// <summary>Whether other replicas can rely on this one.</summary>
    public bool Serves => Trust.Serves && !IsPending;

    /// <summary>Whether its digest counts in a <see cref="Ballot"/>.</summary>
    public bool Votes => (Trust.Serves || Trust.IsDisputed) && !IsPending;

    /// <summary>Describes a replica that has applied the entries up to an index.</summary>
    public static DigestAnswer Of(GuardedGroup group, ulong appliedIndex, ulong checkIndex)
    {
        var (trust, facts) = (group.Trust.Now.Trust, group.Trust.Facts);
        var check = facts.Checks.LastOrDefault(one => one.Index == checkIndex);
        var lacksDigest = check is null ? appliedIndex < checkIndex : check.Digest is null;
        var isPending = trust.State == TrustState.Replaying || (lacksDigest && !trust.IsWrong);
        return new(trust, isPending, facts.CopiedIndex, check?.Digest?.Bytes ?? default, group.Rules.Build);
    }

    /// <summary>Decodes an answer; null if the store has no running replica.</summary>
    public static DigestAnswer? TryDecode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        _ = reader.Byte(); // Reserved.
        var isPending = reader.Flag();
        var copiedIndex = reader.UInt64();
        var digest = reader.Bytes();
        var trust = new Trust((TrustState)reader.Byte(), (Doubts)reader.Int32());
        var answer = new DigestAnswer(trust, isPending, copiedIndex, digest, reader.UInt32());
        return reader.IsDamaged ? null : answer;
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(0); // Reserved.
        writer.Flag(IsPending);
        writer.UInt64(CopiedIndex);
        writer.Bytes(Digest.Span);
        writer.Byte((byte)Trust.State);
        writer.Int32((int)Trust.Causes);
        writer.UInt32(Build);
        return writer.Finish();
    }
}
