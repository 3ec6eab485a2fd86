using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.Tokens;

namespace Sampan.Etcd.Users;

/// <summary>
/// The keys of JSON Web Tokens, with their algorithm and how long tokens are valid. All members need the same keys.
/// </summary>
internal sealed class JwtKeys
{
    // The security that the shortest allowed algorithm, HS256, promises.
    private const int SecretBytesMin = 16;

    private JwtKeys(string algorithm, SecurityKey key, bool canSign, TimeSpan lifetime)
    {
        Algorithm = algorithm;
        Key = key;
        CanSign = canSign;
        Lifetime = lifetime;
    }

    /// <summary>The names of the algorithms that can be used.</summary>
    public static IReadOnlyList<string> Algorithms { get; } =
    [
        "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256", "HS384", "HS512",
    ];

    /// <summary>The name of the algorithm.</summary>
    public string Algorithm { get; }

    /// <summary>How long a token is valid.</summary>
    public TimeSpan Lifetime { get; }

    /// <summary>Whether tokens can be issued. Otherwise, only those of another program are accepted.</summary>
    public bool CanSign { get; }

    internal SecurityKey Key { get; }

    /// <summary>Creates the options for an algorithm with a secret key, such as HS256.</summary>
    /// <exception cref="InvalidDataException">The secret is too short.</exception>
    public static JwtKeys FromSecret(string algorithm, byte[] secret, TimeSpan lifetime) =>
        secret.Length >= SecretBytesMin
            ? new JwtKeys(algorithm, new SymmetricSecurityKey(secret), canSign: true, lifetime)
            : throw new InvalidDataException(
                $"the secret has {secret.Length} bytes; it needs at least {SecretBytesMin}");

    /// <summary>
    /// Creates the options for an algorithm with a pair of keys in PEM format. Without the private one, tokens can only
    /// be read. As in etcd, a certificate can stand for its public key.
    /// </summary>
    /// <exception cref="InvalidDataException">A key does not fit the algorithm or the other key.</exception>
    public static JwtKeys FromPem(string algorithm, string? privateKey, string? publicKey, TimeSpan lifetime)
    {
        var isCurve = algorithm.StartsWith('E');
        var signing = privateKey is null ? null : Read(privateKey, isCurve, "private");
        var reading = publicKey is null ? null : Read(publicKey, isCurve, "public");
        if (signing is not null && reading is not null
            && !signing.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(reading.ExportSubjectPublicKeyInfo()))
        {
            throw new InvalidDataException("the public key does not belong to the private one");
        }

        var key = signing ?? reading ?? throw new InvalidDataException("there is no key");
        if (key is ECDsa && key.KeySize != CurveBitsOf(algorithm))
        {
            throw new InvalidDataException(
                $"the key has {key.KeySize} bits, but {algorithm} needs {CurveBitsOf(algorithm)}");
        }

        SecurityKey security = key is ECDsa curve ? new ECDsaSecurityKey(curve) : new RsaSecurityKey((RSA)key);
        return new JwtKeys(algorithm, security, signing is not null, lifetime);
    }

    private static int CurveBitsOf(string algorithm) => algorithm switch
    {
        "ES256" => 256,
        "ES384" => 384,
        _ => 521,
    };

    private static AsymmetricAlgorithm Read(string pem, bool isCurve, string name)
    {
        AsymmetricAlgorithm key = isCurve ? ECDsa.Create() : RSA.Create();
        try
        {
            if (pem.Contains("-----BEGIN CERTIFICATE-----", StringComparison.Ordinal))
            {
                using var certificate = X509Certificate2.CreateFromPem(pem);
                key.ImportSubjectPublicKeyInfo(certificate.PublicKey.ExportSubjectPublicKeyInfo(), out _);
                return key;
            }

            key.ImportFromPem(pem);
            return key;
        }
        catch (CryptographicException exception)
        {
            throw Wrong(exception);
        }
        catch (ArgumentException exception)
        {
            throw Wrong(exception);
        }

        InvalidDataException Wrong(Exception cause)
        {
            key.Dispose();
            return new InvalidDataException(
                $"the {name} key is no PEM file with {(isCurve ? "an elliptic curve" : "an RSA")} key", cause);
        }
    }
}
