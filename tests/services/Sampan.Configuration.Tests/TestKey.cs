using System.Security.Cryptography;
using Sampan.Secrets;

namespace Sampan.Configuration.Tests;

/// <summary>A key pair. All tests share these three, because it takes long to create one.</summary>
internal sealed class TestKey
{
    private TestKey(string name) => (Reader, Private) = (new SecretReader(name, Rsa), new PrivateKey(Rsa));

    public static TestKey Orders { get; } = new("orders");

    public static TestKey Recovery { get; } = new("recovery");

    public static TestKey Other { get; } = new("other");

    public RSA Rsa { get; } = RSA.Create(SecretLimits.KeyBitsMin);

    public SecretReader Reader { get; }

    public PrivateKey Private { get; }

    /// <summary>Writes the private key to a file, and returns its path.</summary>
    public string Save(string folder)
    {
        var path = Path.Combine(folder, $"{Reader.Name}.key");
        File.WriteAllText(path, Rsa.ExportPkcs8PrivateKeyPem());
        return path;
    }
}
