using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Plan;
using Sampan.Receivers;

namespace Sampan.Alarms.Tests.Receivers;

/// <summary>Tests that a message counts as delivered after a redirect only if the new address has got it.</summary>
[Trait("Level", "Slow")]
public sealed class RedirectTests
{
    private readonly List<string> _received = [];
    private readonly HashSet<string> _connections = new(StringComparer.Ordinal);

    [Theory]
    [InlineData(301, "/new")]
    [InlineData(302, "/new")]
    [InlineData(308, "/old")]
    public async Task A_redirect_that_loses_the_message_is_a_failure_that_names_only_the_host(int status, string path)
    {
        await using var web = await StartAsync(status, path);
        var failure = await Assert.ThrowsAsync<DeliveryException>(() => SendAsync(web));
        Assert.Contains(
            $"answered {status}, a redirect to {web.Urls.First()}", failure.Message, StringComparison.Ordinal);
        Assert.Empty(_received);
    }

    [Theory]
    [InlineData(307)]
    [InlineData(308)]
    public async Task A_redirect_that_keeps_the_message_is_followed_without_the_token(int status)
    {
        await using var web = await StartAsync(status, "/new");
        await SendAsync(web);
        Assert.Matches("^POST  {.*disk", Assert.Single(_received));
    }

    [Fact]
    public async Task The_user_of_an_address_is_sent_and_no_connection_is_reused()
    {
        await using var web = await StartAsync(307, "/new");
        var url = web.Urls.First().Replace("//", "//bob:p%40ss@", StringComparison.Ordinal);
        await SendAsync($$"""{"type":"webhook","url":"{{url}}/new"}""", times: 2);
        Assert.All(_received, one => Assert.StartsWith("POST Basic Ym9iOnBAc3M= {", one, StringComparison.Ordinal));
        Assert.Equal(2, _connections.Count);
    }

    private static Task SendAsync(WebApplication web) =>
        SendAsync($$"""{"type":"webhook","url":"{{web.Urls.First()}}/old","token":"abc"}""", times: 1);

    private static async Task SendAsync(string settings, int times)
    {
        using var receivers = new ReceiverList(
            new AlarmOrigin("shop", string.Empty), NullLogger.Instance, TimeProvider.System);
        receivers.Use(ReceiverFile.Parse($$"""{"hook":{{settings}} }"""));
        var report = new AlarmReport(ReportKind.New, new Alarm { Name = "disk", Count = 0, Items = [] }, default);
        for (var i = 0; i < times; i++)
        {
            await receivers.All[1].SendAsync([report], default);
        }
    }

    private async Task<WebApplication> StartAsync(int status, string path)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var web = builder.Build();
        web.Urls.Add("http://127.0.0.1:0");
        web.Run(async http =>
        {
            if (http.Request.Path.Value is "/old")
            {
                http.Response.StatusCode = status;
                http.Response.Headers.Location = $"{web.Urls.First()}{path}?token=secret";
                return;
            }

            _connections.Add(http.Connection.Id);
            using var body = new StreamReader(http.Request.Body);
            _received.Add($"{http.Request.Method} {http.Request.Headers.Authorization} {await body.ReadToEndAsync()}");
        });
        await web.StartAsync();
        return web;
    }
}
