using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sampan.Connections;
using Sampan.TestSupport.Network;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: the client libraries trust the same certificates as members and commands.</summary>
public sealed class ClientTrustTests
{
    [Theory]
    [InlineData("issuer", 30, SslPolicyErrors.None, null)]
    [InlineData("issuer", 30, SslPolicyErrors.RemoteCertificateNameMismatch, "NameMismatch")]
    [InlineData("issuer", -1, SslPolicyErrors.None, "NotTimeValid")]
    [InlineData("namesake", 30, SslPolicyErrors.None, "certificate chain")]
    [InlineData("other", 30, SslPolicyErrors.None, "PartialChain")]
    public void An_intermediate_authority_needs_no_root(string signer, int days, SslPolicyErrors more, string? problem)
    {
        using var root = new TestAuthority("root");
        using var issuer = root.Delegate("issuer");
        using var other = root.Delegate(signer is "namesake" ? "issuer" : "other");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var pem = (signer is "issuer" ? issuer : other).Issue("a", key, days: days);
        using var server = X509Certificate2.CreateFromPem(pem);
        var tls = ClientTls.Trusting([X509Certificate2.CreateFromPem(issuer.Pem)]);
        using var chain = new X509Chain { ChainPolicy = tls.CertificateChainPolicy ?? new() };
        var errors = more | (chain.Build(server) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors);

        if (problem is null)
        {
            Assert.True(Validate());
        }
        else
        {
            var refusal = Assert.Throws<AuthenticationException>(() => Validate());
            Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
        }

        bool? Validate() => tls.RemoteCertificateValidationCallback?.Invoke(this, server, chain, errors);
    }
}
