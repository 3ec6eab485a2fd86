using Sampan.TestSupport.Network;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: commands use TLS by the options of etcdctl, and explain what is wrong.</summary>
public sealed class TlsArgumentsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-tls-").FullName;
    private readonly TestAuthority _authority = new("authority");

    /// <summary>Creates files for the server and the client.</summary>
    public TlsArgumentsTests() => _authority.Save(_folder, "both");

    private string[] Certificate => ["--cert", PathOf("certificate.pem"), "--key", PathOf("key.pem")];

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Commands_use_certificates()
    {
        await using var store = await StartAsync();
        string[] flags = ["--cacert", PathOf("authority.pem"), .. Certificate];
        var status = await CommandRun.OfAsync(["status", "--endpoints", store.Endpoint, .. flags]);
        Assert.Equal((0, string.Empty), (status.Code, status.Error));
        var bench = await CommandRun.OfAsync(
            ["bench", "put", "--total", "9", "--quiet", "--endpoints", $"https://{store.Endpoint}", .. flags]);
        Assert.Equal((0, string.Empty), (bench.Code, bench.Error));
        var anyServer = await CommandRun.OfAsync(
            ["status", "--endpoints", store.Endpoint, "--insecure-skip-tls-verify", .. Certificate]);
        Assert.Equal((0, string.Empty), (anyServer.Code, anyServer.Error));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_refusal_says_which_side_refuses()
    {
        await using var store = await StartAsync();
        var url = $"https://{store.Endpoint}";
        const string Closed = "The server closed the connection before it answered: it may use TLS (https://), or "
            + "require a certificate (--cert, --key).";
        await AssertRefusedAsync(Closed, "--endpoints", $"http://{store.Endpoint}");
        await AssertRefusedAsync(Closed, "--endpoints", url, "--cacert", PathOf("authority.pem"));
        await AssertRefusedAsync(
            "the certificate of the server, CN=both, was issued by CN=authority, which is not an authority in the "
            + "files of the system (--cacert)",
            ["--endpoints", url, .. Certificate]);
        await AssertRefusedAsync(
            "the certificate of the server, CN=both, is not valid for localhost, only for 127.0.0.1",
            ["--endpoints", url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal),
                "--cacert", PathOf("authority.pem"), .. Certificate]);
    }

    [Fact]
    public async Task Files_are_checked_before_anything_is_sent()
    {
        var authority = PathOf("authority.pem");
        await AssertRefusedAsync("sampan: --cert and --key must be given together.", "--cert", authority);
        await AssertRefusedAsync(
            $"sampan: TLS is not possible: {PathOf("none")} (--cacert) cannot be read: ", "--cacert", PathOf("none"));
        await AssertRefusedAsync(
            $"sampan: TLS is not possible: the private key in {PathOf("key.pem")} (--key) does not belong to the "
            + $"certificate in {authority} (--cert).",
            "--cert", authority, "--key", PathOf("key.pem"));
        var group = await CommandRun.OfAsync(
            "group", "1", "status", "--endpoint", "https://127.0.0.1:1", "--cacert", PathOf("key.pem"));
        Assert.Contains(
            $"{PathOf("key.pem")} (--cacert) contains no certificate", group.Error, StringComparison.Ordinal);
    }

    /// <summary>Deletes the files.</summary>
    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task AssertRefusedAsync(string sentence, params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["status", .. arguments]);
        Assert.Equal(1, run.Code);
        Assert.Contains(sentence, run.Error, StringComparison.Ordinal);
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private Task<RunningStore> StartAsync() => RunningStore.StartAsync(
        PathOf("data"),
        ("cert-file", PathOf("certificate.pem")),
        ("key-file", PathOf("key.pem")),
        ("trusted-ca-file", PathOf("authority.pem")));
}
