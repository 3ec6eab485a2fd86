using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Tests.Users;

/// <summary>Purpose: programs with the keys can issue and read the tokens of users.</summary>
public sealed class JwtTests
{
    private static readonly byte[] _secret = [.. Enumerable.Range(0, 64).Select(i => (byte)i)];

    [Theory]
    [InlineData("RS256")]
    [InlineData("RS384")]
    [InlineData("RS512")]
    [InlineData("PS256")]
    [InlineData("PS384")]
    [InlineData("PS512")]
    [InlineData("ES256")]
    [InlineData("ES384")]
    [InlineData("ES512")]
    [InlineData("HS256")]
    [InlineData("HS384")]
    [InlineData("HS512")]
    [Trait("Level", "Slow")]
    public async Task A_token_is_valid_until_it_expires_or_the_password_changes(string algorithm)
    {
        var services = With(Options(algorithm));
        await EnableAsync(services);
        var token = await LogInAsync(services, "secret");
        Assert.Equal(3, token.Split('.').Length);
        await IsValidAsync(services, token);
        await IsValidAsync(services, token);
        var at = token.LastIndexOf('.') + 5;
        await IsInvalidAsync(services, $"{token[..at]}{(token[at] == 'B' ? 'C' : 'B')}{token[(at + 1)..]}");
        services.Advance(TimeSpan.FromMinutes(5));
        await IsInvalidAsync(services, token);

        token = await LogInAsync(services, "secret");
        var change = new AuthUserChangePasswordRequest { Name = "root", Password = "other" };
        (await services.CallAsync("Auth/UserChangePassword", change, ("token", token)))
            .As<AuthUserChangePasswordResponse>();
        await IsInvalidAsync(services, token);
        await IsValidAsync(services, await LogInAsync(services, "other"));
    }

    [Fact]
    public async Task A_store_with_the_public_key_only_reads_tokens()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var services = With(JwtKeys.FromPem(
            "ES256", null, key.ExportSubjectPublicKeyInfoPem(), TimeSpan.FromMinutes(5)));
        await EnableAsync(services);
        (await TryLogInAsync(services, "secret")).IsRefused(
            GrpcStatusCode.Unknown, "auth: token signing attempted with verify-only key");

        string Sign(string header, string payload)
        {
            var text = $"{Encode(header)}.{Encode(payload)}";
            var signature = key.SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256);
            return $"{text}.{Base64Url.EncodeToString(signature)}";
        }

        const string Header = """{"alg":"ES256","typ":"JWT"}""";
        await IsValidAsync(services, Sign(Header, """{"username":"root","revision":100}"""));
        await IsValidAsync(services, Sign(Header, """{"username":"root","revision":100,"exp":4102444800}"""));
        await IsInvalidAsync(services, Sign(Header, """{"username":"root","revision":100,"exp":1}"""));
        await IsInvalidAsync(services, Sign(Header, """{"username":"root","revision":1}"""));
        await IsInvalidAsync(services, Sign(Header, """{"username":"root","revision":0}"""));
        await IsInvalidAsync(services, Sign(Header, """{"username":"root","revision":-1}"""));
        await IsInvalidAsync(services, Sign(Header, """{"username":"root"}"""));
        await IsInvalidAsync(services, Sign(Header, """{"username":5,"revision":100}"""));
        await IsInvalidAsync(services, Sign(Header, """{"revision":100}"""));
        await IsInvalidAsync(services, Sign(Header, "no JSON"));
        await IsInvalidAsync(services, Sign("""{"alg":"ES384"}""", """{"username":"root","revision":100}"""));
        await IsInvalidAsync(
            services, $"{Encode("""{"alg":"none"}""")}.{Encode("""{"username":"root","revision":100}""")}.");
        await IsInvalidAsync(services, "a.b.c");
        await IsInvalidAsync(services, string.Empty);
    }

    [Fact]
    public void Wrong_keys_are_refused_with_the_reason()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var own = key.ExportPkcs8PrivateKeyPem();
        Refused("has 15 bytes; it needs at least 16", () => JwtKeys.FromSecret("HS256", new byte[15], default));
        Refused("there is no key", () => JwtKeys.FromPem("RS256", null, null, default));
        Refused("the private key is no PEM file with an RSA key", () =>
            JwtKeys.FromPem("RS256", own, null, default));
        Refused("the public key is no PEM file with an elliptic curve key", () =>
            JwtKeys.FromPem("ES256", null, "text", default));
        Refused("the key has 256 bits, but ES512 needs 521", () => JwtKeys.FromPem("ES512", own, null, default));
        Refused("the public key does not belong to the private one", () =>
            JwtKeys.FromPem("ES256", own, other.ExportSubjectPublicKeyInfoPem(), default));
    }

    [Fact]
    public void A_certificate_stands_for_its_public_key()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var start = new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);
        using var certificate = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(start, start.AddYears(1));
        var pem = certificate.ExportCertificatePem();
        JwtKeys.FromPem("ES256", key.ExportPkcs8PrivateKeyPem(), pem, default);
        Refused("the public key does not belong to the private one", () =>
            JwtKeys.FromPem("ES256", other.ExportPkcs8PrivateKeyPem(), pem, default));
        Refused("the public key is no PEM file with an RSA key", () => JwtKeys.FromPem("RS256", null, pem, default));
    }

    private static void Refused(string reason, Func<JwtKeys> create) => Assert.Contains(
        reason, Assert.Throws<InvalidDataException>(create).Message, StringComparison.Ordinal);

    private static string Encode(string text) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text));

    private static ServicesUnderTest With(JwtKeys jwt) => new(options => options with { Jwt = jwt });

    private static JwtKeys Options(string algorithm)
    {
        var lifetime = TimeSpan.FromMinutes(5);
        if (algorithm[0] == 'H')
        {
            return JwtKeys.FromSecret(algorithm, _secret, lifetime);
        }

        using AsymmetricAlgorithm key = algorithm switch
        {
            "ES256" => ECDsa.Create(ECCurve.NamedCurves.nistP256),
            "ES384" => ECDsa.Create(ECCurve.NamedCurves.nistP384),
            "ES512" => ECDsa.Create(ECCurve.NamedCurves.nistP521),
            _ => RSA.Create(2048),
        };
        return JwtKeys.FromPem(
            algorithm,
            key.ExportPkcs8PrivateKeyPem(),
            key.ExportSubjectPublicKeyInfoPem(),
            lifetime);
    }

    private static async Task EnableAsync(ServicesUnderTest services)
    {
        (await services.CallAsync("Auth/UserAdd", new AuthUserAddRequest { Name = "root", Password = "secret" }))
            .As<AuthUserAddResponse>();
        (await services.CallAsync("Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" }))
            .As<AuthUserGrantRoleResponse>();
        (await services.CallAsync("Auth/AuthEnable", new AuthEnableRequest())).As<AuthEnableResponse>();
    }

    private static Task<Answer> TryLogInAsync(ServicesUnderTest services, string password) =>
        services.CallAsync("Auth/Authenticate", new AuthenticateRequest { Name = "root", Password = password });

    private static async Task<string> LogInAsync(ServicesUnderTest services, string password) =>
        (await TryLogInAsync(services, password)).As<AuthenticateResponse>().Token;

    private static async Task IsValidAsync(ServicesUnderTest services, string token) =>
        (await PutAsync(services, token)).As<PutResponse>();

    private static async Task IsInvalidAsync(ServicesUnderTest services, string token) =>
        (await PutAsync(services, token)).IsRefused(
            GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");

    private static Task<Answer> PutAsync(ServicesUnderTest services, string token) =>
        services.CallAsync("KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8("a") }, ("token", token));
}
