using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Server.Tests.Stores;

/// <summary>Purpose: an operator learns in time that a certificate expires.</summary>
[Trait("Level", "Slow")]
public sealed class CertificateWarningsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-expiry-").FullName;
    private readonly TlsFiles _files;

    /// <summary>Creates an authority.</summary>
    public CertificateWarningsTests() => _files = new TlsFiles(_folder);

    [Theory]
    [InlineData(30, false)]
    [InlineData(13, true)]
    public async Task A_certificate_that_expires_soon_is_logged_and_measured(int days, bool isSoon)
    {
        var options = _files.OptionsOf(1)[0];
        _files.Issue("store0", days);
        await using var store = await new TestStore(options, tls: _files.Client()).StartAsync();
        var metrics = await store.Http.GetStringAsync("/metrics");
        foreach (var whose in (string[])["clients", "members"])
        {
            Assert.Contains(
                $"sampan_certificate_expiry_timestamp_seconds{{for=\"{whose}\"}} ", metrics, StringComparison.Ordinal);
            if (isSoon)
            {
                await store.Lines.WhenAsync($"the certificate for {whose} expires at ");
            }
        }

        if (isSoon)
        {
            await store.Lines.WhenAsync("Alarm cluster.certificates: The certificate of store0 for clients");
        }

        await store.Server.Published;
        Assert.Equal(isSoon ? 2 : 0, store.Lines.All.Count(
            line => line.StartsWith("the certificate for", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_expiring_authority_and_files_that_would_prevent_a_start_are_problems()
    {
        var options = _files.OptionsOf(1)[0];
        using var old = new TestAuthority("old", days: 1);
        await File.AppendAllTextAsync(_files.AuthorityPath, $"\n{old.Pem}");
        await using var store = await new TestStore(options, tls: _files.Client()).StartAsync();
        await Poll.UntilContainsAsync("The CA certificate ", () => store.Http.GetStringAsync("/problems"));

        await File.WriteAllTextAsync(_files.PathOf("store0", "key.pem"), "half a key");

        await Poll.UntilContainsAsync("certificate_unusable", () => store.Http.GetStringAsync("/problems"));
        using var answer = await store.Http.GetAsync("/safe-to-stop");
        Assert.Contains("could not start", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        foreach (var (code, expected) in new[] { ("receivers", "could not start"), ("certificate", "no majority") })
        {
            using var other = await store.Http.GetAsync($"/safe-to-stop?exclude={code}_unusable");
            Assert.Contains(expected, await other.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    /// <summary>Deletes the files.</summary>
    public void Dispose()
    {
        _files.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
