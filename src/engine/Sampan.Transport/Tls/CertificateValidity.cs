using System.Security.Cryptography.X509Certificates;

namespace Sampan.Transport.Tls;

/// <summary>The time in which a certificate is valid that connections depend on.</summary>
/// <param name="Authority">The name of the certificate if it is that of an authority; null for an own one.</param>
/// <param name="Begin">When it begins to be valid.</param>
/// <param name="End">When it expires.</param>
internal sealed record CertificateValidity(string? Authority, DateTimeOffset Begin, DateTimeOffset End)
{
    /// <summary>Returns those of the own certificates and of all authorities that matter, the earliest first.</summary>
    /// <param name="own">The own certificates.</param>
    /// <param name="chains">All certificates in their files.</param>
    /// <param name="trusted">The authorities that verify other sides.</param>
    /// <param name="time">The present time.</param>
    public static CertificateValidity[] Of(
        X509Certificate2[] own, X509Certificate2[] chains, X509Certificate2[] trusted, DateTimeOffset time)
    {
        X509Certificate2[] all = [.. chains.Concat(trusted).Where(one => !own.Contains(one))];
        var found = own.Select(one => From(one, authority: null)).Concat(
            from one in all
            where !all.Any(other => Renews(other, one)) && (EndOf(one) > time || IsMissed(one))
            select From(one, CertificateProblems.NameOf(one)));
        return [.. found.OrderBy(period => period.End)];

        // A file often keeps an authority that has expired, and that nothing uses anymore.
        bool IsMissed(X509Certificate2 expired) =>
            (own.Concat(chains).Any(one => IsSame(one.IssuerName, expired.SubjectName))
                && !all.Any(other => IsSame(other.SubjectName, expired.SubjectName) && EndOf(other) > time))
            || (trusted.Contains(expired) && trusted.All(one => EndOf(one) <= time));
    }

    private static CertificateValidity From(X509Certificate2 certificate, string? authority) =>
        new(authority, new DateTimeOffset(certificate.NotBefore), EndOf(certificate));

    private static DateTimeOffset EndOf(X509Certificate2 certificate) => new(certificate.NotAfter);

    private static bool Renews(X509Certificate2 next, X509Certificate2 former) => next.NotAfter > former.NotAfter
        && IsSame(next.SubjectName, former.SubjectName) && next.GetPublicKey().SequenceEqual(former.GetPublicKey());

    private static bool IsSame(X500DistinguishedName one, X500DistinguishedName other) =>
        one.RawData.SequenceEqual(other.RawData);
}
