using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Sampan.Etcd.Machine.Users;

namespace Sampan.Etcd.Users;

/// <summary>
/// Issues and reads the tokens that clients get for their password: the user, its credential revision and the time of
/// issue, signed with a key that all members have. So every member accepts them, also after a restart.
/// </summary>
internal sealed class SignedTokens : ITokens
{
    private const int HeaderBytes = 16;
    private const int SignatureBytes = HMACSHA256.HashSizeInBytes;

    private readonly TimeSpan? _lifetime;
    private readonly TimeSpan? _idleLimit;
    private readonly TokenUses _uses;
    private readonly TimeProvider _time;

    /// <summary>Creates tokens that expire as the options say. All services of a member share the uses.</summary>
    public SignedTokens(EtcdServiceOptions options, TokenUses uses, TimeProvider time)
    {
        _lifetime = options.TokenLifetime;
        _idleLimit = options.TokenIdleLimit;
        _uses = uses;
        _time = time;
    }

    /// <inheritdoc/>
    public string Issue(AuthUser user, AuthState state)
    {
        var name = Encoding.UTF8.GetBytes(user.Name);
        var bytes = new byte[HeaderBytes + name.Length + SignatureBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, user.CredentialRevision);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), _time.GetUtcNow().ToUnixTimeMilliseconds());
        name.CopyTo(bytes, HeaderBytes);
        HMACSHA256.HashData(state.TokenKey.Span, bytes.AsSpan(..^SignatureBytes), bytes.AsSpan(^SignatureBytes..));
        return Base64Url.EncodeToString(bytes);
    }

    /// <inheritdoc/>
    public Caller? Read(string token, AuthState state)
    {
        var bytes = new byte[Base64Url.GetMaxDecodedLength(token.Length)];
        if (Base64Url.DecodeFromChars(token, bytes, out _, out var count) != OperationStatus.Done
            || count < HeaderBytes + SignatureBytes)
        {
            return null;
        }

        var content = bytes.AsSpan(0, count - SignatureBytes);
        Span<byte> signature = stackalloc byte[SignatureBytes];
        HMACSHA256.HashData(state.TokenKey.Span, content, signature);
        if (!CryptographicOperations.FixedTimeEquals(signature, bytes.AsSpan(count - SignatureBytes, SignatureBytes)))
        {
            return null;
        }

        var issued = DateTimeOffset.FromUnixTimeMilliseconds(BinaryPrimitives.ReadInt64LittleEndian(content[8..]));
        var now = _time.GetUtcNow();
        if (_lifetime is { } lifetime && now - issued >= lifetime)
        {
            return null;
        }

        if (_idleLimit is { } limit
            && !_uses.TryUse(BinaryPrimitives.ReadUInt128LittleEndian(signature), issued, now, limit))
        {
            return null;
        }

        return new Caller(
            Encoding.UTF8.GetString(content[HeaderBytes..]), BinaryPrimitives.ReadUInt64LittleEndian(content));
    }
}
