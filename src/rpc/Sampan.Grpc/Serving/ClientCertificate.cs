using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Sampan.Grpc.Serving;

/// <summary>Reads the certificate of a client.</summary>
internal static class ClientCertificate
{
    private const string CommonName = "2.5.4.3";

    /// <summary>
    /// The common name; null if there is none. With several ones, it is the last, as for etcd, whose users have these
    /// names.
    /// </summary>
    public static string? NameOf(X509Certificate2 certificate)
    {
        try
        {
            // The names are enumerated from the last one to the first.
            return certificate.SubjectName.EnumerateRelativeDistinguishedNames()
                .Where(name => !name.HasMultipleElements && name.GetSingleElementType().Value is CommonName)
                .Select(name => name.GetSingleElementValue())
                .FirstOrDefault(name => name?.Length > 0);
        }
        catch (CryptographicException)
        {
            // The name is damaged.
            return null;
        }
    }
}
