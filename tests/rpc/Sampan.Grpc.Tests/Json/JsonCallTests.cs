using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;

namespace Sampan.Grpc.Tests.Json;

/// <summary>Tests calls with JSON over HTTP, to the same handlers as calls with gRPC.</summary>
public sealed class JsonCallTests
{
    private static readonly JsonGateway _gateway = new()
    {
        Methods = ParrotServer.Parrot.Methods.ToDictionary(
            method => $"/v1/{method.Name}",
            method => $"{method.Service.FullName}/{method.Name}",
            StringComparer.Ordinal),
        Origins = ["https://admin.example"],
    };

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_unary_call_has_one_object()
    {
        await using var server = await ParrotServer.StartEchoAsync(gateway: _gateway);
        using var http = new HttpClient { BaseAddress = server.Address };
        using var response = await http.PostAsync("/v1/Say", Text("""{"text":"hello","times":2}"""));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal("application/json", response.Content.Headers.ContentType?.ToString());
        Assert.Equal("""{"text":"hello","times":2}""", await response.Content.ReadAsStringAsync());
        Assert.Equal("{}", await PostAsync(http, "/v1/Say", string.Empty));
        Assert.Equal(
            """{"text":"all","times":2}""", await PostAsync(http, "/v1/Collect", """{"text":"a"}{"text":"ll"}"""));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_stream_has_a_line_for_each_message()
    {
        await using var server = await ParrotServer.StartEchoAsync(gateway: _gateway);
        using var http = new HttpClient { BaseAddress = server.Address };
        Assert.Equal(
            "{\"result\":{\"text\":\"}\"}}\n{\"result\":{\"text\":\"}\",\"times\":1}}\n",
            await PostAsync(http, "/v1/Repeat", """{"text":"}","times":2}"""));
        Assert.Equal(
            "{\"result\":{\"text\":\"\\\"{\"}}\n{\"result\":{}}\n",
            await PostAsync(http, "/v1/Chat", " {\"text\":\"\\\"{\"}\n\n{} xx"));
        Assert.Equal(string.Empty, await PostAsync(http, "/v1/Chat", string.Empty));
        Assert.Empty(server.Logs);
    }

    /// <summary>
    /// The request continues while responses arrive. Each part of it is sent after the last response.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_stream_works_in_both_directions()
    {
        await using var server = await ParrotServer.StartEchoAsync(gateway: _gateway);
        using var client = new TcpClient();
        using var reader = await BeginChatAsync(client, server.Address);
        await SendAsync(client, "1\r\n}\r\n");
        await UntilAsync(reader, """{"result":{}}""");
        await SendAsync(client, "0\r\n\r\n");
        await UntilAsync(reader, "0");
    }

    /// <summary>Some clients take each chunk of HTTP/1.1 as a message, whatever its size.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Each_message_of_a_stream_is_one_chunk()
    {
        int[] sizes = [0, 10, 3_000, 5_000, 70_000, 1_000_000, 20, 30];
        Phrase[] sent = [.. sizes.Select(size => new Phrase { Text = new string('x', size), Times = size })];
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.Streaming<Phrase, Phrase>("Repeat", async (_, responses, _) =>
            {
                await responses.FlushAsync();
                await responses.WriteAsync(sent[0]);
                responses.Write(sent[1]);
                responses.Write(sent[2]);
                await responses.FlushAsync();
                foreach (var phrase in sent[3..])
                {
                    await responses.WriteAsync(phrase.ToByteArray(), default);
                }

                await responses.FlushAsync();
            }),
            gateway: _gateway);
        using var client = new TcpClient();
        await client.ConnectAsync(server.Address.Host, server.Address.Port);
        await SendAsync(client, "POST /v1/Repeat HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}");
        using var reader = new StreamReader(client.GetStream(), Encoding.ASCII);
        await UntilAsync(reader, string.Empty);
        foreach (var phrase in sent)
        {
            // A chunk is its length, a line end, its data and another line end.
            var chunk = new char[int.Parse(
                await reader.ReadLineAsync() ?? string.Empty, NumberStyles.HexNumber, CultureInfo.InvariantCulture)];
            await reader.ReadBlockAsync(chunk);
            Assert.Equal($"{{\"result\":{JsonOf(phrase)}}}\n", new string(chunk));
            Assert.Equal(string.Empty, await reader.ReadLineAsync());
        }

        Assert.Equal("0", await reader.ReadLineAsync());
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Errors_have_the_form_of_grpc_gateway()
    {
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot
                .Unary<Phrase, Phrase>(
                    "Say", (request, _) => throw new GrpcException((GrpcStatusCode)request.Times, "it is \"so\""))
                .Streaming<Phrase, Phrase>("Repeat", async (_, responses, _) =>
                {
                    await responses.WriteAsync(new Phrase());
                    throw new GrpcException(GrpcStatusCode.Unavailable, "gone");
                })
                .Streaming<Phrase, Phrase>("Chat", async (_, responses, _) =>
                {
                    await responses.FlushAsync();
                    throw new GrpcException(GrpcStatusCode.NotFound, "gone");
                }),
            gateway: _gateway);
        using var http = new HttpClient { BaseAddress = server.Address };
        int[] expected = [408, 500, 400, 504, 404, 409, 403, 429, 412, 409, 400, 501, 500, 503, 500, 401];
        for (var code = 1; code <= expected.Length; code++)
        {
            using var response = await http.PostAsync("/v1/Say", Text($$"""{"times":{{code}}}"""));
            Assert.Equal(expected[code - 1], (int)response.StatusCode);
            Assert.Equal(
                $$"""{"error":"it is \"so\"","message":"it is \"so\"","code":{{code}}}""",
                await response.Content.ReadAsStringAsync());
        }

        Assert.Equal(
            "{\"result\":{}}\n{\"error\":{\"grpc_code\":14,\"http_code\":503,\"message\":\"gone\","
            + "\"http_status\":\"Service Unavailable\"}}\n",
            await PostAsync(http, "/v1/Repeat", "{}"));
        using var missing = await http.PostAsync("/v1/Chat", Text("{}"));
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
        using var forgotten = await http.PostAsync("/v1/Forget", Text("{}"));
        Assert.Equal(HttpStatusCode.NotImplemented, forgotten.StatusCode);
        using var malformed = await http.PostAsync("/v1/Say", Text("{"));
        Assert.Equal(HttpStatusCode.BadRequest, malformed.StatusCode);
        Assert.Empty(server.Logs);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Only_post_requests_are_calls()
    {
        await using var server = await ParrotServer.StartEchoAsync(gateway: _gateway);
        using var http = new HttpClient { BaseAddress = server.Address };
        using var response = await http.GetAsync("/v1/Say");
        Assert.Equal(HttpStatusCode.MethodNotAllowed, response.StatusCode);
        Assert.Equal("POST", response.Content.Headers.Allow.Single());
        Assert.Equal("HTTP/1.1 /v1/say", await http.GetStringAsync("/v1/say"));
    }

    /// <summary>Otherwise each page in a browser could use a server that the browser reaches.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Web_pages_need_permission()
    {
        await using var server = await ParrotServer.StartEchoAsync(gateway: _gateway);
        using var http = new HttpClient { BaseAddress = server.Address };
        http.DefaultRequestHeaders.Add("Origin", "https://evil.example");
        using var refused = await http.PostAsync("/v1/Say", Text("{}"));
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        using var asked = await http.SendAsync(new HttpRequestMessage(HttpMethod.Options, "/v1/Say"));
        Assert.Equal(HttpStatusCode.Forbidden, asked.StatusCode);
        Assert.False(asked.Headers.Contains("Access-Control-Allow-Origin"));

        http.DefaultRequestHeaders.Remove("Origin");
        http.DefaultRequestHeaders.Add("Origin", "https://admin.example");
        using var preflight = await http.SendAsync(new HttpRequestMessage(HttpMethod.Options, "/v1/Say"));
        Assert.Equal(HttpStatusCode.NoContent, preflight.StatusCode);
        using var allowed = await http.PostAsync("/v1/Say", Text("{}"));
        Assert.Equal(HttpStatusCode.OK, allowed.StatusCode);
        Assert.Equal("https://admin.example", allowed.Headers.GetValues("Access-Control-Allow-Origin").Single());
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Headers_become_metadata_as_in_grpc_gateway()
    {
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.Unary<Phrase, Phrase>("Say", (request, call) => new(new Phrase
            {
                Text = string.Join(
                    ' ', call.Metadata.Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal))
                    + $" {call.TryGetMetadata("token", out _)} {call.TryGetMetadata("HasLeader", out _)}"
                    + $" {call.TryGetMetadata("authorization", out _)}",
            })),
            gateway: _gateway);
        using var http = new HttpClient { BaseAddress = server.Address };
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", "abc.7");
        http.DefaultRequestHeaders.Add("Grpc-Metadata-hasleader", "true");
        http.DefaultRequestHeaders.Add("token", "x");
        Assert.Equal(
            """{"text":"authorization=abc.7 hasleader=true False True True"}""",
            await PostAsync(http, "/v1/Say", "{}"));
    }

    /// <summary>With HTTP/1.1, a client can cancel a call only by closing its connection.</summary>
    [Theory]
    [InlineData("Say")]
    [InlineData("Chat")]
    [Trait("Level", "Slow")]
    public async Task A_client_that_leaves_ends_its_call(string method)
    {
        var begun = new TaskCompletionSource();
        var ended = new TaskCompletionSource();
        async Task WaitAsync(GrpcCall call)
        {
            using var registration = call.Cancellation.Register(ended.SetResult);
            begun.SetResult();
            await ended.Task;
            call.Cancellation.ThrowIfCancellationRequested();
        }

        await using var server = await ParrotServer.StartAsync(
            parrot => parrot
                .Unary<Phrase, Phrase>("Say", async (request, call) =>
                {
                    await WaitAsync(call);
                    return request;
                })
                .Streaming<Phrase, Phrase>("Chat", async (requests, _, call) =>
                {
                    await requests.ReadAsync();
                    await WaitAsync(call);
                }),
            gateway: _gateway);
        using (var client = new TcpClient())
        {
            await client.ConnectAsync(server.Address.Host, server.Address.Port);
            await SendAsync(client, $"POST /v1/{method} HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{{}}");
            await begun.Task;
        }

        await ended.Task;
        Assert.Empty(server.Logs);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Requests_and_calls_have_the_limits_of_grpc()
    {
        var limits = new GrpcServerOptions { ReceiveBytesMax = 100_000, CallsMax = 1 };
        await using var server = await ParrotServer.StartEchoAsync(gateway: _gateway, limits: limits);
        using var http = new HttpClient { BaseAddress = server.Address };
        foreach (var bytes in (int[])[90_000, 110_000, 300_000])
        {
            var status = bytes < limits.ReceiveBytesMax ? HttpStatusCode.OK : HttpStatusCode.TooManyRequests;
            var phrase = new Phrase { Payload = ByteString.CopyFrom(new byte[bytes]) };
            foreach (var method in (string[])["Say", "Chat"])
            {
                using var response = await http.PostAsync($"/v1/{method}", Text(JsonFormatter.Default.Format(phrase)));
                Assert.Equal(status, response.StatusCode);
                Assert.True(status != HttpStatusCode.OK || (await response.Content.ReadAsStringAsync()).Length > bytes);
            }
        }

        using var client = new TcpClient();
        using var reader = await BeginChatAsync(client, server.Address);
        using var busy = await http.PostAsync("/v1/Say", Text("{}"));
        Assert.Equal(HttpStatusCode.TooManyRequests, busy.StatusCode);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Large_responses_are_sent_in_parts()
    {
        var payload = new byte[1_000_000];
        new Base.Prng(1).Fill(payload);
        var answer = new Phrase { Text = "large", Payload = ByteString.CopyFrom(payload) };
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.RawUnary("Say", (_, _) => new(answer.ToByteArray())), gateway: _gateway);
        using var http = new HttpClient { BaseAddress = server.Address };
        Assert.Equal(answer, JsonParser.Default.Parse<Phrase>(await PostAsync(http, "/v1/Say", "{}")));
    }

    [Fact]
    public async Task A_path_to_an_unknown_method_is_found_at_the_start()
    {
        var gateway = new JsonGateway
        {
            Methods = new Dictionary<string, string>(StringComparer.Ordinal) { ["/x"] = "no.Service/Method" },
        };
        var error = await Assert.ThrowsAsync<ArgumentException>(() => ParrotServer.StartEchoAsync(gateway: gateway));
        Assert.Contains("no.Service/Method", error.Message, StringComparison.Ordinal);
    }

    private static string JsonOf(Phrase phrase) =>
        phrase.Times == 0 ? "{}" : $$"""{"text":"{{phrase.Text}}","times":{{phrase.Times}}}""";

    private static StringContent Text(string json) => new(json, Encoding.UTF8, "application/x-www-form-urlencoded");

    private static async Task<string> PostAsync(HttpClient http, string path, string json)
    {
        using var response = await http.PostAsync(path, Text(json));
        return await response.Content.ReadAsStringAsync();
    }

    // Sends the first object in two parts, and the start of a second one. Waits for the first response.
    private static async Task<StreamReader> BeginChatAsync(TcpClient client, Uri address)
    {
        await client.ConnectAsync(address.Host, address.Port);
        var reader = new StreamReader(client.GetStream());
        await SendAsync(client, "POST /v1/Chat HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
        await SendAsync(client, "8\r\n{\"text\":\r\n");
        await SendAsync(client, "5\r\n\"a\"}{\r\n");
        await UntilAsync(reader, """{"result":{"text":"a"}}""");
        return reader;
    }

    private static ValueTask SendAsync(TcpClient client, string text) =>
        client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text));

    private static async Task UntilAsync(StreamReader reader, string line)
    {
        while (await reader.ReadLineAsync() is { } read && read != line)
        {
            // Headers and the sizes of chunks come before.
        }
    }
}
