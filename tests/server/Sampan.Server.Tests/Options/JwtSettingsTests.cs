using System.Security.Cryptography;
using Sampan.Server.Options;

namespace Sampan.Server.Tests.Options;

/// <summary>Purpose: a wrong setting for JSON Web Tokens never starts a server that issues other tokens.</summary>
public sealed class JwtSettingsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-jwt-").FullName;

    [Fact]
    public void The_keys_are_read_from_the_files()
    {
        using var key = RSA.Create(2048);
        var (signing, reading) = (Save("key", key.ExportRSAPrivateKeyPem()), Save("pub", key.ExportRSAPublicKeyPem()));
        var both = Open($"jwt,pub-key={reading},priv-key={signing},sign-method=RS256,ttl=10m");
        Assert.Equal(("RS256", TimeSpan.FromMinutes(10), true), (both.Algorithm, both.Lifetime, both.CanSign));
        Assert.False(Open($"jwt, sign-method=PS512, pub-key={reading}").CanSign);
        Assert.Equal(TimeSpan.FromMinutes(5), Open($"jwt,sign-method=HS256,priv-key={signing}").Lifetime);
        Assert.Null(From("simple").Jwt);
    }

    [Theory]
    [InlineData("JWT", "it must be simple, or jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m")]
    [InlineData("simple,ttl=5m", "it must be simple, or jwt")]
    [InlineData("jwt", "it must be jwt with sign-method= one of RS256, ")]
    [InlineData("jwt,sign-method=none,priv-key=a", "it must be jwt with sign-method= one of RS256, ")]
    [InlineData("jwt,sign-method=RS256,key=a", "sign-method, pub-key, priv-key and ttl, each once as NAME=VALUE")]
    [InlineData("jwt,sign-method=RS256,pub-key=", "each once as NAME=VALUE")]
    [InlineData("jwt,sign-method=RS256,pub-key=a,pub-key=b", "each once as NAME=VALUE")]
    [InlineData("jwt,sign-method=RS256", "it must be jwt with priv-key= the file of the private key")]
    [InlineData("jwt,sign-method=HS256,pub-key=a", "it must be jwt with priv-key= the file of the secret")]
    [InlineData("jwt,sign-method=RS256,pub-key=a,ttl=0", "it must be jwt with ttl= a time such as 5m or 1h, from 1s")]
    [InlineData("jwt,sign-method=RS256,pub-key=a,ttl=soon", "it must be jwt with ttl= a time such as 5m or 1h")]
    public void Wrong_values_are_refused(string value, string reason)
    {
        var message = Assert.Throws<SettingException>(() => From(value)).Message;
        Assert.StartsWith($"--auth-token is '{value}'", message, StringComparison.Ordinal);
        Assert.Contains(reason, message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_is_missing_or_has_no_key_is_named()
    {
        var text = Save("text", "no key");
        foreach (var file in (string[])[text, Path.Combine(_folder, "missing")])
        {
            var message = Assert.Throws<ServerFailedException>(
                () => Open($"jwt,sign-method=RS256,priv-key={file}")).Message;
            Assert.Contains($"--auth-token ({file}) cannot be used", message, StringComparison.Ordinal);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Sampan.Etcd.Users.JwtKeys Open(string value) =>
        From(value).Jwt?.Open() ?? throw new InvalidOperationException("simple tokens");

    private static ServerOptions From(string value)
    {
        var none = new Dictionary<string, string>(StringComparer.Ordinal);
        var flags = new Dictionary<string, string>(StringComparer.Ordinal) { ["auth-token"] = value };
        return ServerOptions.From(Settings.Gather(flags, none, null));
    }

    private string Save(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return path;
    }
}
