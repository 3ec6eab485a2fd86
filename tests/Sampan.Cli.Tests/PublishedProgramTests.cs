using System.Globalization;
using System.Text;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests;

/// <summary>
/// Purpose: the program that <c>dotnet publish</c> creates does what the built one does. It is compiled with Native
/// AOT, where code that depends on reflection can fail.
/// </summary>
public sealed class PublishedProgramTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-published-").FullName;
    private readonly string[] _addresses =
        [.. Ports.Take(3).Select(port => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}"))];

    private string Clients => _addresses[0];

    private string Consul => _addresses[1];

    private string Peers => _addresses[2];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [PublishedFact]
    public async Task Its_store_answers_clients_of_etcd_and_of_Consul_and_its_own_commands()
    {
        using var server = ProgramRun.Of(
            TestedProgram.Path,
            "server", "--data-dir", Path.Combine(_folder, "data"), "--enable-ui",
            "--listen-client-urls", $"http://{Clients}", "--listen-peer-urls", $"http://{Peers}",
            "--listen-consul-address", Consul);
        await server.UntilAsync("ready to serve client requests");
        using var http = new HttpClient();

        // A key and a value in base64.
        await SendAsync(http, HttpMethod.Post, $"{Clients}/v3/kv/put", """{"key":"YQ==","value":"Yg=="}""");
        var found = await SendAsync(http, HttpMethod.Post, $"{Clients}/v3/kv/range", """{"key":"YQ=="}""");
        Assert.Contains("\"value\":\"Yg==\"", found);
        Assert.Contains("<html", await SendAsync(http, HttpMethod.Get, $"{Clients}/ui/"));
        Assert.Equal("true", await SendAsync(http, HttpMethod.Put, $"{Consul}/v1/kv/a/b", "c"));
        Assert.Equal("""["a/"]""", await SendAsync(http, HttpMethod.Get, $"{Consul}/v1/kv/?keys&separator=/"));
        await SendAsync(
            http, HttpMethod.Put, $"{Consul}/v1/agent/service/register", """{"Name":"web","Port":80,"Tags":["x"]}""");
        Assert.Equal("""{"web":["x"]}""", await SendAsync(http, HttpMethod.Get, $"{Consul}/v1/catalog/services"));

        await RunAsync($"status --endpoints {Clients}", "leader");
        await RunAsync($"config set orders Price=10 --endpoints {Clients}", "^Release 1 of orders");
        await RunAsync($"config get orders --endpoints {Clients}", "Price +│ 10 ");
        await RunAsync($"services list --endpoints {Clients}", "web .*ready");
        await RunAsync($"snapshot save {_folder}/saved --endpoints {Clients}", "^Saved .*saved");
        server.Signal("-TERM");
        Assert.Equal((0, string.Empty), await server.EndAsync());
        await RunAsync($"inspect store {_folder}/data", "format +│ 3 ");
    }

    private static async Task RunAsync(string arguments, string expected)
    {
        using var run = ProgramRun.Of(TestedProgram.Path, arguments.Split(' '));
        await run.UntilAsync(expected);
        Assert.Equal((0, string.Empty), await run.EndAsync());
    }

    private static async Task<string> SendAsync(HttpClient http, HttpMethod method, string url, string? body = null)
    {
        using var request = new HttpRequestMessage(method, $"http://{url}");
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8);
        using var answer = await http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{method} {url}: {text}");
        return text;
    }
}
