using System.Runtime.Versioning;
using System.Security.Cryptography;

namespace Sampan.Kubernetes.Tests.Kms;

/// <summary>The keys of four readers. All tests share them, because an RSA key takes long to generate.</summary>
[SupportedOSPlatform("linux")]
internal static class ReaderFiles
{
    private static readonly (string Name, string Private, string Public)[] _keys =
        [Generate("node1"), Generate("node2"), Generate("node3"), Generate("recovery")];

    /// <summary>Writes NAME.key and NAME.pub with the line ends of Windows.</summary>
    public static void Write(string folder)
    {
        foreach (var (name, privateKey, publicKey) in _keys)
        {
            File.WriteAllText($"{folder}/{name}.pub", publicKey.ReplaceLineEndings("\r\n"));
            File.WriteAllText($"{folder}/{name}.key", privateKey.ReplaceLineEndings("\r\n"));
            File.SetUnixFileMode($"{folder}/{name}.key", UnixFileMode.UserRead);
        }
    }

    private static (string, string, string) Generate(string name)
    {
        using var key = RSA.Create(2048);
        return (name, key.ExportPkcs8PrivateKeyPem(), key.ExportSubjectPublicKeyInfoPem());
    }
}
