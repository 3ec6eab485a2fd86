using System.Buffers.Binary;

namespace Sampan.Queue.Machine.Compaction;

/// <summary>SipHash-2-4 with 128 bits, by Aumasson and Bernstein. It is a keyed hash for short inputs.</summary>
internal ref struct SipHash
{
    private ulong _v0, _v1, _v2, _v3;

    /// <summary>Returns the hash.</summary>
    public static (ulong First, ulong Second) Of(ReadOnlySpan<byte> bytes, (ulong First, ulong Second) key)
    {
        var state = new SipHash
        {
            _v0 = key.First ^ 0x736F6D6570736575,
            _v1 = key.Second ^ 0x646F72616E646F6D ^ 0xEE,
            _v2 = key.First ^ 0x6C7967656E657261,
            _v3 = key.Second ^ 0x7465646279746573,
        };
        var last = (ulong)bytes.Length << 56;
        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            state.Add(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        for (var i = 0; i < bytes.Length; i++)
        {
            last |= (ulong)bytes[i] << (8 * i);
        }

        state.Add(last);
        state._v2 ^= 0xEE;
        var first = state.Mix(rounds: 4);
        state._v1 ^= 0xDD;
        return (first, state.Mix(rounds: 4));
    }

    private void Add(ulong word)
    {
        _v3 ^= word;
        Mix(rounds: 2);
        _v0 ^= word;
    }

    private ulong Mix(int rounds)
    {
        for (var i = 0; i < rounds; i++)
        {
            (_v0, _v2) = unchecked((_v0 + _v1, _v2 + _v3));
            (_v1, _v3) = (ulong.RotateLeft(_v1, 13) ^ _v0, ulong.RotateLeft(_v3, 16) ^ _v2);
            (_v0, _v2) = unchecked((ulong.RotateLeft(_v0, 32) + _v3, _v2 + _v1));
            (_v1, _v3) = (ulong.RotateLeft(_v1, 17) ^ _v2, ulong.RotateLeft(_v3, 21) ^ _v0);
            _v2 = ulong.RotateLeft(_v2, 32);
        }

        return _v0 ^ _v1 ^ _v2 ^ _v3;
    }
}
