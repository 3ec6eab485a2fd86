using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests;

/// <summary>Tests JSON Web Tokens: with the same keys, etcd and Sampan accept the tokens of each other.</summary>
[Collection("One cluster at a time")]
public sealed class JwtTests
{
    private static readonly (string Path, string Json)[] Users =
    [
        ("/v3/auth/user/add", """{"name":"root","password":"secret"}"""),
        ("/v3/auth/role/add", """{"name":"root"}"""),
        ("/v3/auth/user/grant", """{"user":"root","role":"root"}"""),
        ("/v3/auth/enable", "{}"),
    ];

    [ClientFact("curl", "etcd")]
    public async Task Tokens_are_those_of_etcd()
    {
        var folder = Directory.CreateTempSubdirectory("sampan-jwt-").FullName;
        using var key = RSA.Create(2048);
        var path = Path.Combine(folder, "key.pem");
        await File.WriteAllTextAsync(path, key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync($"{path}.pub", key.ExportSubjectPublicKeyInfoPem());
        var setting = $"jwt,pub-key={path}.pub,priv-key={path},sign-method=RS256,ttl=10m";
        await using (var cluster = await LocalCluster.StartAsync(more: ("auth-token", setting)))
        using (var etcd = await RealEtcd.StartAsync(more: ["--auth-token", setting]))
        {
            await CurlAsync(etcd.Endpoint, "/v3/kv/range", """{"key":"Zm9v"}""", "--retry-all-errors", "--retry", "20");
            string[] servers = [cluster.Endpoints[0], etcd.Endpoint];
            var tokens = new List<string>();
            foreach (var server in servers)
            {
                foreach (var (method, json) in Users)
                {
                    Assert.Contains("\"header\"", await CurlAsync(server, method, json), StringComparison.Ordinal);
                }

                var answer = await CurlAsync(
                    server, "/v3/auth/authenticate", """{"name":"root","password":"secret"}""");
                tokens.Add(JsonElement.Parse(answer).GetProperty("token").GetString() ?? string.Empty);
            }

            foreach (var server in (string[])[.. servers, cluster.Endpoints[2]])
            {
                foreach (var token in tokens)
                {
                    var answer = await CurlAsync(
                        server, "/v3/kv/put", """{"key":"Zm9v"}""", "-H", $"Authorization: {token}");
                    Assert.Contains("\"revision\"", answer, StringComparison.Ordinal);
                }

                Assert.Contains(
                    "user name is empty",
                    await CurlAsync(server, "/v3/kv/put", """{"key":"Zm9v"}"""),
                    StringComparison.Ordinal);
            }
        }

        Directory.Delete(folder, recursive: true);
    }

    private static async Task<string> CurlAsync(string endpoint, string path, string json, params string[] more)
    {
        var start = new ProcessStartInfo("curl", ["-sS", "-m", "30", "-d", json, endpoint + path, .. more])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var curl = Process.Start(start) ?? throw new InvalidOperationException("curl could not be started");
        var answer = await curl.StandardOutput.ReadToEndAsync();
        await curl.WaitForExitAsync();
        return answer;
    }
}
