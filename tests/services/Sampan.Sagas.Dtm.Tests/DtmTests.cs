using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Sagas.Dtm.Tests;

/// <summary>Tests the requests that clients of DTM send, with their forms of JSON.</summary>
[Trait("Level", "Slow")]
public sealed class DtmTests(SharedClusters clusters) : IAsyncLifetime, IDisposable, IClassFixture<SharedClusters>
{
    private static readonly JsonSerializerOptions _indented = new() { WriteIndented = true };

    // Guards _calls.
    private readonly Lock _gate = new();
    private readonly List<string> _calls = [];
    private readonly HttpClient _http = new();
    private WebProgram? _service;
    private WebProgram? _server;
    private string _id = string.Empty;
    private string _headers = string.Empty;
    private int _flakyCalls;

    private string Service => $"{_service?.Address}/";

    public async Task InitializeAsync()
    {
        _id = $"order-{Guid.NewGuid()}";
        _service = await WebProgram.StartAsync(_ => { }, application =>
        {
            application.Map("/{name}", async context =>
            {
                var name = $"{context.Request.RouteValues["name"]}";
                var body = await new StreamReader(context.Request.Body).ReadToEndAsync();
                lock (_gate)
                {
                    _calls.Add($"{context.Request.Method} {name} {context.Request.Query["branch_id"]}"
                        + $" {context.Request.Query["op"]} {body}");
                }

                // "flaky" fails until a time limit of one second is over. "long" has its word across two reads.
                context.Response.StatusCode = name is "refuse" ? 409 : name is "flaky" && ++_flakyCalls < 3 ? 500 : 200;
                _headers = $"{context.Request.ContentType} {context.Request.Headers["Tenant"]}";
                await context.Response.WriteAsync(
                    name is "long" ? $"{new string(' ', 8_189)}FAILURE" : "{\"dtm_result\":\"SUCCESS\"}");
            });
        });
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _server = await WebProgram.StartAsync(
            builder => builder.Services.AddPatientEtcdClient(cluster.Addresses[0].ToString()).AddDtm(Service),
            application => application.MapDtm().AllowAnonymous());
    }

    public async Task DisposeAsync()
    {
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_service?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_refused_action_undoes_the_saga_and_itself()
    {
        await AssertAsync(HttpStatusCode.Conflict, "FAILURE", "submit", Transaction("saga", "pay", "refuse"));
        Assert.Equal(
            [
                "POST pay 01 action {}", "POST refuse 02 action {}", "POST undo 02 compensate {}",
                "POST undo 01 compensate {}",
            ],
            _calls);
        Assert.Equal("failed", await StatusAsync());
        await AssertAsync(HttpStatusCode.Conflict, "FAILURE", "submit", Transaction("saga", "pay", "refuse"));
    }

    [Fact]
    public async Task A_message_is_sent_when_its_sender_submits_it()
    {
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "prepare", Transaction("msg", "pay", "ship"));
        Assert.Equal("prepared", await StatusAsync());
        Assert.Empty(_calls);
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "submit", Transaction("msg", "pay", "ship"));
        Assert.Equal("succeed", await StatusAsync());
        Assert.Equal(["POST pay 01 action {}", "POST ship 02 action {}"], _calls);

        // A client repeats a request whose answer was lost.
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "submit", Transaction("msg", "pay", "ship"));
        await AssertAsync(HttpStatusCode.Conflict, "FAILURE", "abort", Transaction("msg", "pay", "ship"));
        await AssertAsync(HttpStatusCode.Conflict, "FAILURE", "submit", Transaction("msg", "pay", "other"));
        Assert.Equal(2, _calls.Count);
    }

    [Fact]
    public async Task A_message_that_its_sender_aborts_is_not_sent()
    {
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "prepare", Transaction("msg", "pay"));
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "abort", Transaction("msg", "pay"));
        await AssertAsync(HttpStatusCode.Conflict, "FAILURE", "submit", Transaction("msg", "pay"));
        Assert.Empty(_calls);
    }

    [Fact]
    public async Task The_timeout_of_a_message_does_not_end_its_delivery()
    {
        var message = With(Transaction("msg", "flaky"), "timeout_to_fail", 1);
        await _http.PostAsync($"{_server?.Address}/api/dtmsvr/submit", new StringContent(message));
        Assert.Equal("succeed", await UntilEndedAsync());
    }

    [Theory]
    [InlineData("flaky", 4)]
    [InlineData(null, 1)]
    public async Task After_its_timeout_a_prepared_message_is_delivered_unless_the_sender_denies_it(
        string? query, int calls)
    {
        var message = With(Transaction("msg", "pay"), "query_prepared", query is null ? null : $"{Service}{query}");
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "prepare", With(message, "timeout_to_fail", 1));
        Assert.Equal("succeed", await UntilEndedAsync());
        Assert.Equal((calls, "POST pay 01 action {}"), (_calls.Count, _calls[^1]));
    }

    [Fact]
    public async Task Options_can_change_between_prepare_and_submit()
    {
        var message = Transaction("msg", "pay");
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "prepare", message);
        var headers = new JsonObject { ["Tenant"] = "ann", ["content-type"] = "text/plain" };
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "submit", With(message, "branch_headers", headers));
        Assert.Equal("text/plain ann", _headers);
        await AssertAsync(HttpStatusCode.OK, "SUCCESS", "submit", With(message, "request_timeout", long.MaxValue));
    }

    [Fact]
    public async Task The_whole_answer_of_a_branch_is_searched()
    {
        var saga = With(Transaction("saga", "long"), "timeout_to_fail", long.MaxValue);
        await AssertAsync(HttpStatusCode.Conflict, "FAILURE", "submit", With(saga, "request_timeout", long.MaxValue));
    }

    [Fact]
    public async Task An_unknown_outcome_is_not_a_failure()
    {
        await using var server = await WebProgram.StartAsync(
            builder => builder.Services.AddEtcdClient("http://127.0.0.1:1").AddDtm(Service),
            application => application.MapDtm().AllowAnonymous());
        var response = await _http.PostAsync(
            $"{server.Address}/api/dtmsvr/submit", new StringContent(Transaction("saga", "pay")));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.DoesNotContain("FAILURE", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(501, "trans_type is \"tcc\"", "tcc", "pay", null)]
    [InlineData(400, "the transaction has 0 steps", "saga", "", null)]
    [InlineData(403, "\"http://127.0.0.2/x\" is not an address", "saga", "http://127.0.0.2/x", null)]
    [InlineData(501, "parallel steps are not supported", "saga", "pay", "{\"concurrent\":true}")]
    [InlineData(501, "only messages can be delayed", "saga", "pay", "{\"delay\":10}")]
    [InlineData(400, "the request is not a transaction", "saga", "pay", "{")]
    public async Task What_is_not_supported_is_refused(
        int status, string message, string type, string step, string? custom)
    {
        var steps = step.Length > 0 ? new[] { step } : [];
        var answer = await AssertAsync((HttpStatusCode)status, "FAILURE", "submit", Transaction(type, custom, steps));
        Assert.StartsWith(message, answer.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Empty(_calls);
    }

    [Fact]
    public async Task Other_requests_have_the_answers_that_clients_expect()
    {
        var id = await _http.GetFromJsonAsync<JsonElement>($"{_server?.Address}/api/dtmsvr/newGid");
        Assert.Equal(36, id.GetProperty("gid").GetString()?.Length);
        Assert.Null(await StatusAsync());
        await AssertAsync(HttpStatusCode.NotImplemented, "FAILURE", "registerBranch", "{}");
        await AssertAsync(HttpStatusCode.BadRequest, "FAILURE", "submit", "null");
        await AssertAsync(HttpStatusCode.BadRequest, "FAILURE", "submit", "{\"gid\":\"a/b\"}");
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddDtm("http://bank"));
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddDtm());
    }

    private static string With(string transaction, string name, JsonNode? value)
    {
        var changed = Assert.IsType<JsonObject>(JsonNode.Parse(transaction));
        changed[name] = value;
        return changed.ToJsonString();
    }

    private Task<string?> UntilEndedAsync() => Poll.UntilAsync(StatusAsync, status => status is "succeed" or "failed");

    private string Transaction(string type, params string[] steps) => Transaction(type, custom: null, steps);

    // The C# client sends unset values as 0 and null.
    private string Transaction(string type, string? custom, string[] steps) => JsonSerializer.Serialize(
        new
        {
            gid = _id,
            trans_type = type,
            custom_data = custom,
            wait_result = true,
            timeout_to_fail = 0,
            branch_headers = (object?)null,
            steps = steps.Select(step => new
            {
                action = step.StartsWith("http", StringComparison.Ordinal) ? step : $"{Service}{step}",
                compensate = type is "saga" ? $"{Service}undo" : null,
            }),
            payloads = steps.Select(_ => "{}"),
            query_prepared = type is "msg" ? $"{Service}query" : null,
            protocol = (string?)null,
        },
        _indented);

    private async Task<JsonElement> AssertAsync(HttpStatusCode status, string result, string operation, string body)
    {
        var response = await _http.PostAsync(
            $"{_server?.Address}/api/dtmsvr/{operation}", new StringContent(body, Encoding.UTF8, "application/json"));
        var text = await response.Content.ReadAsStringAsync();
        var answer = JsonElement.Parse(text);
        Assert.True(status == response.StatusCode, $"{response.StatusCode}: {text}");
        Assert.Equal(result, answer.GetProperty("dtm_result").GetString());
        return answer;
    }

    private async Task<string?> StatusAsync()
    {
        var answer = await _http.GetFromJsonAsync<JsonElement>($"{_server?.Address}/api/dtmsvr/query?gid={_id}");
        var transaction = answer.GetProperty("transaction");
        return transaction.ValueKind == JsonValueKind.Null ? null : transaction.GetProperty("status").GetString();
    }
}
