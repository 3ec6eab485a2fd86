using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sampan.Following;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: a certificate that does not work keeps no application from starting, and is reported.</summary>
[Trait("Level", "Slow")]
public sealed class WrongCertificateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-certificate-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_failed_handshake_the_saved_values_apply_and_the_health_check_says_why(bool isTrustWrong)
    {
        using var files = new TlsFiles(_folder);
        using var foreign = new TlsFiles(Path.Combine(_folder, "foreign"));
        string[] urls = [.. Ports.Take(2).Select(port => $"https://localhost:{port}")];
        var member = files.OptionsOf(
            1, ("listen-client-urls", urls[0]), ("advertise-client-urls", urls[0]), ("listen-peer-urls", urls[1]))[0];
        await using var store = await new TestStore(member, tls: files.Client()).StartAsync();
        await store.PutAsync("shop/Limit", "5");
        var (trusted, own) = isTrustWrong ? (foreign, files) : (files, foreign);
        using var right = Connect(store, files, files);
        using var wrong = Connect(store, trusted, own);
        Assert.Equal(HealthStatus.Healthy, (await StartAsync(right, TimeSpan.FromMinutes(1))).Status);

        // The handshake fails before the start, so that the start need not wait for it.
        for (var i = 0; i < 20 && wrong.TlsFailure is null; i++)
        {
            await Assert.ThrowsAsync<EtcdException>(() => wrong.ReadAsync(EtcdRange.Key("a"), default));
        }

        var health = await StartAsync(wrong, TimeSpan.FromMilliseconds(1));
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("The TLS handshake fails (localhost:", health.Description, StringComparison.Ordinal);

        File.Delete(Path.Combine(_folder, "last-good.json"));
        var error = await Assert.ThrowsAsync<EtcdException>(() => StartAsync(wrong, TimeSpan.FromSeconds(1)));
        Assert.Contains("check TrustedCaFile", error.Message, StringComparison.Ordinal);
    }

    private static EtcdConnection Connect(TestStore store, TlsFiles trusted, TlsFiles own) => new(new()
    {
        Endpoints = { store.Options.ClientUrls[0] },
        TrustedCaFile = trusted.AuthorityPath,
        CertificateFile = own.PathOf("client", "certificate.pem"),
        KeyFile = own.PathOf("client", "key.pem"),
        RequestTimeout = TimeSpan.Zero,
    });

    private async Task<HealthCheckResult> StartAsync(EtcdConnection connection, TimeSpan timeout)
    {
        await using var session = new EtcdSharedSession(connection);
        using var configuration = new ConfigurationManager();
        configuration.AddEtcdKeys($"{connection.Addresses[0]}", "shop/", options =>
        {
            options.Session = session;
            options.StartTimeout = timeout;
            options.LastGoodFile = Path.Combine(_folder, "last-good.json");
        });
        Assert.Equal("5", configuration["Limit"]);
        return await new ConfigurationHealth(configuration).CheckHealthAsync(new HealthCheckContext());
    }
}
