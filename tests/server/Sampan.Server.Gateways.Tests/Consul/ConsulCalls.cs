using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Server.Gateways.Consul;
using Sampan.TestClusters;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>
/// Calls Consul's API without a network. Each object has keys of its own in the cluster, or those of another one.
/// </summary>
internal sealed class ConsulCalls : IAsyncDisposable
{
    private readonly ConsulApi _api;

    public ConsulCalls(Cluster cluster, TimeProvider? time = null, string? root = null)
        : this(
            new EtcdClientOptions
            {
                Endpoints = [$"{cluster.Addresses[0]}"],
                Root = root ?? $"/{Guid.NewGuid():N}",
                RequestTimeout = TimeSpan.FromMinutes(1),
            },
            time)
    {
    }

    public ConsulCalls(EtcdClientOptions options, TimeProvider? time = null)
    {
        Connection = new EtcdConnection(options);
        _api = new ConsulApi(Connection, time ?? TimeProvider.System, NullLogger.Instance);
    }

    public EtcdConnection Connection { get; }

    /// <summary>The computer that sends the requests.</summary>
    public string Client { get; set; } = "10.0.0.7";

    /// <summary>Lets it check services.</summary>
    public void Start() => _api.Start();

    /// <summary>Sends a request, as in <c>PUT kv/a?cas=0</c>. Returns the response as in <c>200 true</c>.</summary>
    public async Task<string> SendAsync(string request, string body = "", params (string Name, string Value)[] headers)
    {
        var response = await CallAsync(request, body, headers);
        return $"{response.Status} {response.Text}".TrimEnd();
    }

    /// <summary>Reads JSON, and the index for the next query.</summary>
    public async Task<(JsonNode Json, long Index)> ReadAsync(string path)
    {
        var (status, text, index) = await CallAsync($"GET {path}", string.Empty);
        Assert.Equal(StatusCodes.Status200OK, status);
        return (JsonNode.Parse(text) ?? throw new InvalidOperationException(text), index);
    }

    /// <summary>The values of a key in the cluster; null if it does not exist.</summary>
    public async Task<string?> GetAsync(string key) =>
        (await Connection.ReadAsync(EtcdRange.Key(Connection.Root + key), CancellationToken.None))
            .Find(Connection.Root + key)?.Text;

    public async ValueTask DisposeAsync()
    {
        await _api.DisposeAsync();
        Connection.Dispose();
    }

    private async Task<(int Status, string Text, long Index)> CallAsync(
        string request, string body, params (string Name, string Value)[] headers)
    {
        var (method, target) = (request.Split(' ')[0], $"/v1/{request[(request.IndexOf(' ') + 1)..]}");
        using var answer = new MemoryStream();
        var http = new DefaultHttpContext
        {
            Request = { Method = method, Body = new MemoryStream(Encoding.UTF8.GetBytes(body)) },
            Response = { Body = answer },
            Connection = { RemoteIpAddress = IPAddress.Parse(Client) },
        };
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        http.Request.Path = target.Split('?')[0];
        http.Request.QueryString = new QueryString(target.Contains('?') ? target[target.IndexOf('?')..] : string.Empty);
        foreach (var (name, value) in headers)
        {
            http.Request.Headers[name] = value;
        }

        await _api.AnswerAsync(http);
        var index = http.Response.Headers["X-Consul-Index"].ToString();
        return (
            http.Response.StatusCode,
            Encoding.UTF8.GetString(answer.ToArray()),
            index.Length == 0 ? 0 : long.Parse(index, System.Globalization.CultureInfo.InvariantCulture));
    }
}
