using System.Security.Cryptography.X509Certificates;

namespace Sampan.Base;

/// <summary>
/// Decides whom TLS trusts, for members, commands and client libraries. It trusts every certificate in a file of
/// authorities, as Go's programs do: also an intermediate authority without its root, and the certificate of the other
/// side itself. .NET trusts only roots.
/// </summary>
internal static class TrustedChain
{
    /// <summary>Returns the rules for chains. Without authorities, those of the system apply.</summary>
    public static X509ChainPolicy PolicyOf(X509Certificate2Collection? authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = authorities is null ? X509ChainTrustMode.System : X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(authorities ?? []);
        return policy;
    }

    /// <summary>
    /// Whether a chain that .NET did not accept ends at one of the authorities, and nothing else is wrong with it: for
    /// example, all signatures up to there are valid.
    /// </summary>
    /// <param name="chain">The chain, after it was built.</param>
    /// <param name="authorities">The authorities.</param>
    /// <param name="ignored">Further problems that do not matter.</param>
    public static bool EndsAt(
        X509Chain chain,
        X509Certificate2Collection authorities,
        X509ChainStatusFlags ignored = X509ChainStatusFlags.NoError)
    {
        var problems = X509ChainStatusFlags.NoError;
        foreach (var status in chain.ChainStatus)
        {
            problems |= status.Status;
        }

        return (problems & ~ignored) == X509ChainStatusFlags.PartialChain
            && chain.ChainElements is [.., var last]
            && authorities.Any(one => one.RawDataMemory.Span.SequenceEqual(last.Certificate.RawDataMemory.Span));
    }
}
