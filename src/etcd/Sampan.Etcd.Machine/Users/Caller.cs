using System.Buffers.Binary;
using System.Text;

namespace Sampan.Etcd.Machine.Users;

/// <summary>
/// Who sends a request, according to a verified token or client certificate. Commands and queries contain it while
/// authentication is enabled.
/// </summary>
/// <param name="Name">The name of the user; empty if the request names none.</param>
/// <param name="CredentialRevision">
/// From the token: <see cref="AuthUser.CredentialRevision"/>, or a later revision of the users, at which the token was
/// issued. Or <see cref="ByCertificate"/>.
/// </param>
internal readonly record struct Caller(string Name, ulong CredentialRevision)
{
    /// <summary>The credential revision of a client certificate, which has no password.</summary>
    public const ulong ByCertificate = 0;

    private const int HeaderBytes = sizeof(ulong) + sizeof(ushort);

    /// <summary>A request without a user.</summary>
    public static Caller Anonymous => new(string.Empty, ByCertificate);

    /// <summary>Encodes a command or a query of this caller. The first byte is <paramref name="kind"/>.</summary>
    public byte[] Wrap(byte kind, ReadOnlySpan<byte> request)
    {
        var nameBytes = Encoding.UTF8.GetByteCount(Name);
        var bytes = new byte[1 + HeaderBytes + nameBytes + request.Length];
        bytes[0] = kind;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), CredentialRevision);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(1 + sizeof(ulong)), checked((ushort)nameBytes));
        Encoding.UTF8.GetBytes(Name, bytes.AsSpan(1 + HeaderBytes));
        request.CopyTo(bytes.AsSpan(1 + HeaderBytes + nameBytes));
        return bytes;
    }

    /// <summary>
    /// Decodes such a request without its first byte. Returns false if it is too short. The returned request has at
    /// least one byte, its kind.
    /// </summary>
    public static bool TryUnwrap(ReadOnlyMemory<byte> bytes, out CallerRequest unwrapped)
    {
        var nameBytes = bytes.Length < HeaderBytes
            ? 0
            : BinaryPrimitives.ReadUInt16LittleEndian(bytes.Span[sizeof(ulong)..]);
        if (bytes.Length <= HeaderBytes + nameBytes)
        {
            unwrapped = default;
            return false;
        }

        var name = Encoding.UTF8.GetString(bytes.Span.Slice(HeaderBytes, nameBytes));
        unwrapped = new CallerRequest(
            new Caller(name, BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span)), bytes[(HeaderBytes + nameBytes)..]);
        return true;
    }
}
