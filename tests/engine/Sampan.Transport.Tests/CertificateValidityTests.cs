using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sampan.Transport.Tls;

namespace Sampan.Transport.Tests;

/// <summary>Tests that the earliest expiry is found that a connection can depend on.</summary>
public sealed class CertificateValidityTests
{
    private static readonly DateTimeOffset _now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // An authority is its name, its key and its remaining days. The own certificate is of a, and has 45 days.
    [Theory]
    [InlineData("a1:90", 45)]
    [InlineData("a1:1", 1)]
    [InlineData("a1:90 b2:2", 2)] // Other sides can have certificates of b.
    [InlineData("a1:1 a1:90", 45)]
    [InlineData("a1:1 a2:90", 1)] // The new key verifies no old certificate.
    [InlineData("a1:90 b2:-3", 45)]
    [InlineData("a1:-3 b2:90", -3)]
    [InlineData("b2:-3", -3)]
    public void An_authority_counts_unless_it_is_renewed_or_has_expired_unused(string authorities, int days)
    {
        using ECDsa first = ECDsa.Create(), second = ECDsa.Create();
        using var own = Create("own", "a", first, days: 45);
        X509Certificate2[] trusted =
        [
            .. authorities.Split(' ').Select(one => Create(
                one[..1], one[..1], one[1] == '1' ? first : second, int.Parse(one[3..], provider: null))),
        ];

        Assert.Equal(_now.AddDays(days), CertificateValidity.Of([own], [own], trusted, _now)[0].End);
    }

    private static X509Certificate2 Create(string name, string issuer, ECDsa key, int days) =>
        new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256).Create(
            new X500DistinguishedName($"CN={issuer}"),
            X509SignatureGenerator.CreateForECDsa(key),
            _now.AddDays(-100),
            _now.AddDays(days),
            RandomNumberGenerator.GetBytes(8));
}
