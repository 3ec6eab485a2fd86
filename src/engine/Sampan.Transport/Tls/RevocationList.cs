using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Sampan.Transport.Tls;

/// <summary>
/// The serial numbers of revoked certificates. As in etcd, the issuer and the signature of a list are not checked: the
/// operator decides what the file contains, and a serial number that two authorities have used is refused for both.
/// </summary>
internal sealed class RevocationList
{
    private const string Label = "X509 CRL";

    private readonly HashSet<string> _serials = new(StringComparer.Ordinal);

    /// <summary>
    /// Reads the lists of a file: several in PEM format, or one in DER format. Throws
    /// <see cref="InvalidDataException"/> with a sentence if there is none, or one is damaged.
    /// </summary>
    public RevocationList(TlsFile file, byte[] bytes)
    {
        try
        {
            // DER is binary, and begins with the tag of a sequence.
            var isDer = bytes is [0x30, ..] && bytes.AsSpan().IndexOf("-----BEGIN "u8) < 0;
            var text = isDer ? string.Empty : PemFile.Decode(file, bytes);
            var count = 0;
            var rest = text.AsSpan();
            while (PemEncoding.TryFind(rest, out var fields))
            {
                if (rest[fields.Label].SequenceEqual(Label))
                {
                    Add(Convert.FromBase64String(rest[fields.Base64Data].ToString()));
                    count++;
                }

                rest = rest[fields.Location.End..];
            }

            if (text.AsSpan().Count($"-----BEGIN {Label}-----") != count)
            {
                throw new InvalidDataException($"{file} contains an incomplete revocation list");
            }

            if (count == 0)
            {
                Add(bytes);
            }
        }
        catch (AsnContentException exception)
        {
            throw new InvalidDataException($"{file} contains no revocation list, or a damaged one", exception);
        }
    }

    /// <summary>Whether a certificate is revoked.</summary>
    public bool Contains(X509Certificate2 certificate) =>
        _serials.Contains(Text(certificate.SerialNumberBytes.Span));

    // CertificateList of RFC 5280, section 5.1.
    private void Add(byte[] list)
    {
        var body = new AsnReader(list, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (body.PeekTag().HasSameClassAndValue(Asn1Tag.Integer))
        {
            body.ReadInteger();
        }

        // The algorithm, the issuer and the time of the list.
        body.ReadSequence();
        body.ReadSequence();
        body.ReadEncodedValue();
        while (body.HasData)
        {
            // Between them can be the time of the next list, and after them are extensions.
            if (body.PeekTag().HasSameClassAndValue(Asn1Tag.Sequence))
            {
                var entries = body.ReadSequence();
                while (entries.HasData)
                {
                    _serials.Add(Text(entries.ReadSequence().ReadIntegerBytes().Span));
                }
            }
            else
            {
                body.ReadEncodedValue();
            }
        }
    }

    private static string Text(ReadOnlySpan<byte> serial) => Convert.ToHexString(serial.TrimStart((byte)0));
}
