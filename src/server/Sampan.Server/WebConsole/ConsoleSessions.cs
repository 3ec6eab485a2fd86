using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Users;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server.Alarms;
using Sampan.Server.Parts;

namespace Sampan.Server.WebConsole;

/// <summary>
/// Issues the tokens of the console, which a user can end by signing out. Such a token is an ordinary one, encrypted
/// with a key that all members have. Signing in stores nothing, so it also works while the cluster refuses writes.
/// Signing out stores a key until the token would have expired. Any thread.
/// </summary>
internal sealed class ConsoleSessions(MemberCore member, UserDirectory users)
{
    /// <summary>The beginning of each token.</summary>
    public const string Scheme = "Console ";

    private const string EndedPrefix = "/sampan/signed-out/";
    private const int NonceBytes = 12, TagBytes = 16, HeaderBytes = NonceBytes + TagBytes;

    private static readonly TimeSpan _lifetime = TimeSpan.FromHours(12);

    // The clocks of the members can differ.
    private static readonly TimeSpan _remembered = _lifetime + TimeSpan.FromHours(1);

    /// <summary>Returns a token of the console for an ordinary one.</summary>
    public string Open(string inner)
    {
        var plain = new byte[sizeof(long) + Encoding.UTF8.GetByteCount(inner)];
        BinaryPrimitives.WriteInt64LittleEndian(plain, (member.Time.GetUtcNow() + _lifetime).ToUnixTimeSeconds());
        Encoding.UTF8.GetBytes(inner, plain.AsSpan(sizeof(long)));
        var token = new byte[HeaderBytes + plain.Length];
        RandomNumberGenerator.Fill(token.AsSpan(..NonceBytes));
        using var cipher = CreateCipher();
        cipher.Encrypt(
            token.AsSpan(..NonceBytes), plain, token.AsSpan(HeaderBytes), token.AsSpan(NonceBytes..HeaderBytes));
        return Scheme + Base64Url.EncodeToString(token);
    }

    /// <summary>Returns the ordinary token; null if the session is invalid, has expired or has ended.</summary>
    /// <exception cref="RaftException">The cluster did not answer.</exception>
    public async Task<string?> FindAsync(string token, ReadConsistency consistency, CancellationToken cancellation)
    {
        if (Decrypt(token) is not var (inner, endedKey))
        {
            return null;
        }

        var read = await member.CreateEtcdClient()
            .ReadAsync(EtcdCodec.Encode(EtcdQueryKind.History, []), consistency, cancellation).ConfigureAwait(false);
        using var view = StoreAlarms.ViewOf(read);
        return StoreAlarms.Find(view, endedKey) is null ? inner : null;
    }

    /// <summary>Ends a session. Returns the error of the state machine, if any.</summary>
    /// <exception cref="RaftException">The cluster did not answer.</exception>
    public async Task<EtcdError> EndAsync(string token, CancellationToken cancellation)
    {
        if (await FindAsync(token, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false) is null
            || Decrypt(token) is not var (_, endedKey))
        {
            return EtcdError.None;
        }

        var lease = new LeaseGrantRequest
        {
            ID = (long)(member.Host.NextRandom() >> 1) | 1,
            TTL = (long)_remembered.TotalSeconds,
        };
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(endedKey), Lease = lease.ID };
        var error = await ProposeAsync(EtcdCommandKind.LeaseGrant, lease, cancellation).ConfigureAwait(false);
        return error == EtcdError.None
            ? await ProposeAsync(EtcdCommandKind.Put, put, cancellation).ConfigureAwait(false)
            : error;
    }

    private async Task<EtcdError> ProposeAsync(EtcdCommandKind kind, IMessage request, CancellationToken cancellation)
    {
        var command = new Caller(AuthState.Root, Caller.ByCertificate)
            .Wrap((byte)EtcdCommandKind.ByCaller, EtcdCodec.Encode(kind, request.ToByteArray()));
        var applied = await member.CreateEtcdClient().ProposeAsync(command, cancellation).ConfigureAwait(false);
        return EtcdCodec.Decode(applied.Result, out _);
    }

    // The nonce identifies a session, because several texts can decode to the same bytes.
    private (string Inner, string EndedKey)? Decrypt(string text)
    {
        if (!text.StartsWith(Scheme, StringComparison.Ordinal))
        {
            return null;
        }

        var token = new byte[Base64Url.GetMaxDecodedLength(text.Length)];
        var status = Base64Url.DecodeFromChars(text.AsSpan(Scheme.Length), token, out _, out var count);
        if (status != OperationStatus.Done || count < HeaderBytes + sizeof(long))
        {
            return null;
        }

        var plain = new byte[count - HeaderBytes];
        var nonce = token.AsSpan(..NonceBytes);
        try
        {
            using var cipher = CreateCipher();
            cipher.Decrypt(nonce, token.AsSpan(HeaderBytes..count), token.AsSpan(NonceBytes..HeaderBytes), plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }

        return BinaryPrimitives.ReadInt64LittleEndian(plain) > member.Time.GetUtcNow().ToUnixTimeSeconds()
            ? (Encoding.UTF8.GetString(plain.AsSpan(sizeof(long))), EndedPrefix + Convert.ToHexStringLower(nonce))
            : null;
    }

    private AesGcm CreateCipher() =>
        new(HMACSHA256.HashData(users.Current.TokenKey.Span, "console sessions"u8), TagBytes);
}
