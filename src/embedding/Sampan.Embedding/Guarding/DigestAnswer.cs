using Sampan.Base;
using Sampan.Guard;
using Sampan.Health;

namespace Sampan.Guarding;

/// <summary>The answer to <see cref="Question.Digest"/>: what a replica had at a check entry.</summary>
internal sealed class DigestAnswer(TrustLevel level, bool isPending, ulong copiedIndex, ReadOnlyMemory<byte> digest)
{
    /// <summary>How far the replica trusts its state now.</summary>
    public TrustLevel Level => level;

    /// <summary>Whether it will have a digest, or another level, when it has applied more.</summary>
    public bool IsPending => isPending;

    /// <inheritdoc cref="TrustState.CopiedIndex"/>
    public ulong CopiedIndex => copiedIndex;

    /// <summary>The bytes of its digest; empty if it has none for that entry.</summary>
    public ReadOnlyMemory<byte> Digest => digest;

    /// <summary>Whether other replicas can rely on this one.</summary>
    public bool IsTrusted => Level == TrustLevel.Trusted && !IsPending;

    /// <summary>Describes a replica that has applied the entries up to an index.</summary>
    public static DigestAnswer Of(TrustState state, ulong appliedIndex, ulong checkIndex)
    {
        var check = state.Checks.LastOrDefault(one => one.Index == checkIndex);
        var isPending = state.Level != TrustLevel.Wrong
            && (state.IsReplaying || (check is null ? appliedIndex < checkIndex : check.Digest is null));
        return new(state.Level, isPending, state.CopiedIndex, check?.Digest?.Bytes ?? default);
    }

    /// <summary>Decodes an answer; null if the store has no running replica, or runs an earlier release.</summary>
    public static DigestAnswer? TryDecode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        var answer = new DigestAnswer((TrustLevel)reader.Byte(), reader.Flag(), reader.UInt64(), reader.Bytes());
        return reader.IsDamaged ? null : answer;
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte((byte)Level);
        writer.Flag(IsPending);
        writer.UInt64(CopiedIndex);
        writer.Bytes(Digest.Span);
        return writer.Finish();
    }
}
