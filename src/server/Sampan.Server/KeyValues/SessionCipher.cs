using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Sampan.Etcd.Machine.Users;
using Sampan.Json;
using Sampan.Sessions;

namespace Sampan.Server.KeyValues;

/// <summary>
/// Binds sessions to their user. A group stores the results of a session under its ID, which is a position in the log
/// and easy to guess. So a user sees only encrypted IDs, and the ID in each of its commands is decrypted. Any other
/// number decrypts to 64 random bits, and the group answers that there is no such session. One caller at a time.
/// </summary>
/// <remarks>
/// A stored session has no owner, and its ID has 64 bits in the protocol. So the cipher is a Feistel network of four
/// rounds, with HMAC as its function.
/// </remarks>
internal sealed class SessionCipher
{
    private const int Rounds = 4;

    // Offsets in the input of the function. It begins with a revision that no user has, so it is never a token.
    private const int GroupAt = 24;
    private const int RoundAt = 32;
    private const int NameAt = 40;

    private readonly ReadOnlyMemory<byte> _key;
    private readonly byte[] _input;

    // The commands of a batch usually have one session.
    private (ulong Group, ulong Encrypted, ulong Session)? _last;

    /// <summary>Creates the cipher of a user.</summary>
    /// <param name="key">The secret key that signs tokens, which all members have.</param>
    /// <param name="user">The user. A later user with the same name has another cipher.</param>
    /// <param name="generation">The recovery generation, because a recovery can reuse positions in the log.</param>
    public SessionCipher(ReadOnlyMemory<byte> key, AuthUser user, ulong generation)
    {
        _key = key;
        _input = [.. new byte[NameAt], .. Encoding.UTF8.GetBytes(user.Name)];
        BinaryPrimitives.WriteUInt64LittleEndian(_input, ulong.MaxValue);
        BinaryPrimitives.WriteUInt64LittleEndian(_input.AsSpan(8), user.CredentialRevision);
        BinaryPrimitives.WriteUInt64LittleEndian(_input.AsSpan(16), generation);
    }

    /// <summary>Returns a command of the user with the ID that the group knows.</summary>
    public ByteString Decrypt(ulong group, ByteString command)
    {
        if (!RequestFormat.TryReadCommand(command.Span, out var position))
        {
            return command;
        }

        if (_last is not { } last || (last.Group, last.Encrypted) != (group, position.Session))
        {
            _last = last = (group, position.Session, Permute(group, position.Session, isBack: true));
        }

        var bytes = command.ToByteArray();
        RequestFormat.Place(bytes, position with { Session = last.Session });
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    /// <summary>Returns the result of a command. If it has opened a session, the ID is encrypted.</summary>
    public ByteString Encrypt(ulong group, ByteString result) => result.Span is [(byte)ResultKind.Opened, ..]
        ? UnsafeByteOperations.UnsafeWrap(
            RequestFormat.EncodeOpened(Permute(group, RequestFormat.ReadOpened(result.Span), isBack: false)))
        : result;

    private ulong Permute(ulong group, ulong id, bool isBack)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_input.AsSpan(GroupAt), group);
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        var (left, right) = ((uint)(id >> 32), (uint)(id & uint.MaxValue));
        for (var step = 0; step < Rounds; step++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(_input.AsSpan(RoundAt), isBack ? Rounds - 1 - step : step);
            BinaryPrimitives.WriteUInt32LittleEndian(_input.AsSpan(RoundAt + 4), right);
            HMACSHA256.HashData(_key.Span, _input, hash);
            (left, right) = (right, left ^ BinaryPrimitives.ReadUInt32LittleEndian(hash));
        }

        // With the halves exchanged, the same rounds in the opposite order decrypt.
        return ((ulong)right << 32) | left;
    }
}
