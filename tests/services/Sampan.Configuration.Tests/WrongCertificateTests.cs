using Microsoft.Extensions.Configuration;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: an application can refuse to start with a certificate that does not work.</summary>
[Trait("Level", "Slow")]
public sealed class WrongCertificateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-certificate-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_handshake_is_no_outage_if_the_option_says_so(bool isTrustWrong)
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
        Assert.Equal("5", await StartAsync(right, failsOnTlsError: true, TimeSpan.FromMinutes(1)));

        // The handshake fails before the start, so that the start need not wait for it.
        for (var i = 0; i < 20 && wrong.TlsFailure is null; i++)
        {
            await Assert.ThrowsAsync<EtcdException>(() => wrong.ReadAsync(EtcdRange.Key("a"), default));
        }

        var shortly = TimeSpan.FromMilliseconds(1);
        Assert.Equal("5", await StartAsync(wrong, failsOnTlsError: false, shortly));
        await Assert.ThrowsAsync<EtcdException>(() => StartAsync(wrong, failsOnTlsError: null, shortly));
        var error = await Assert.ThrowsAsync<EtcdException>(() => StartAsync(wrong, failsOnTlsError: true, shortly));
        Assert.StartsWith("The TLS handshake fails (localhost:", error.Message, StringComparison.Ordinal);
    }

    private static EtcdConnection Connect(TestStore store, TlsFiles trusted, TlsFiles own) => new(new()
    {
        Endpoints = { store.Options.ClientUrls[0] },
        TrustedCaFile = trusted.AuthorityPath,
        CertificateFile = own.PathOf("client", "certificate.pem"),
        KeyFile = own.PathOf("client", "key.pem"),
        RequestTimeout = TimeSpan.Zero,
    });

    private async Task<string?> StartAsync(EtcdConnection connection, bool? failsOnTlsError, TimeSpan timeout)
    {
        await using var session = new EtcdSharedSession(connection);
        using var configuration = new ConfigurationManager();
        configuration.AddEtcdKeys($"{connection.Addresses[0]}", "shop/", options =>
        {
            (options.Session, options.Cluster.Defaults, options.StartTimeout) = (session, "0.3", timeout);
            options.FailsOnTlsError = failsOnTlsError ?? options.FailsOnTlsError;
            options.LastGoodFile = Path.Combine(_folder, "last-good.json");
        });
        return configuration["Limit"];
    }
}
