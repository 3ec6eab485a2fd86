using System.Security.Cryptography.X509Certificates;
using Sampan.TestSupport.Clocks;
using Sampan.Transport.Tls;

namespace Sampan.Transport.Tests;

/// <summary>Purpose: a certificate of the server itself is kept for clients, and renewed in time.</summary>
public sealed class SelfSignedCertificateTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("sampan-self-signed-").FullName;
    private readonly AdvancedTime _time = new();

    private string Folder => Path.Combine(_root, "fixtures", "client");

    [Fact]
    public void The_next_start_uses_the_same_certificate()
    {
        var first = Create("localhost", "::1");
        var pem = first.Current();
        Assert.False(Directory.Exists(Folder));
        first.Keep();
        Assert.Equal(pem, Create("localhost").Current());
        var key = Path.Combine(Folder, SelfSignedCertificate.KeyName);
        Assert.True(OperatingSystem.IsWindows()
            || File.GetUnixFileMode(key) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        using var read = X509CertificateLoader.LoadCertificateFromFile(
            Path.Combine(Folder, SelfSignedCertificate.CertificateName));
        Assert.True(read.MatchesHostname("::1", allowCommonName: false));
    }

    [Fact]
    public void It_is_renewed_before_it_expires_and_for_other_hosts()
    {
        var first = Create("localhost");
        first.Keep();
        var pem = first.Current();
        _time.Advance(TimeSpan.FromDays(300));
        Assert.Equal(pem, first.Current());
        _time.Advance(TimeSpan.FromDays(60));
        var next = first.Current();
        Assert.NotEqual(pem, next);
        Assert.Equal(next, Create("localhost").Current());
        Assert.NotEqual(next, Create("other.example").Current());
    }

    [Theory]
    [InlineData("")]
    [InlineData("-----BEGIN CERTIFICATE-----")]
    public void Damaged_files_are_replaced(string text)
    {
        Create("localhost").Keep();
        File.WriteAllText(Path.Combine(Folder, SelfSignedCertificate.CertificateName), text);
        var next = Create("localhost");
        next.Keep();
        Assert.Equal(next.Current(), Create("localhost").Current());
    }

    [Fact]
    public void A_folder_that_cannot_be_written_is_named()
    {
        File.WriteAllText(Path.Combine(_root, "fixtures"), string.Empty);
        Assert.Contains(
            $"cannot be written to {Folder}:",
            Assert.Throws<InvalidDataException>(() => Create("localhost").Keep()).Message,
            StringComparison.Ordinal);
    }

    /// <summary>Deletes the files.</summary>
    public void Dispose() => Directory.Delete(_root, recursive: true);

    private SelfSignedCertificate Create(params string[] hosts) => new(hosts, years: 1, _time, Folder);
}
