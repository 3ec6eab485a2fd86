using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: commands show whether the receivers of alarms accept messages.</summary>
[Trait("Level", "Slow")]
public sealed class AlarmReceiverTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_test_shows_each_answer_and_a_receiver_that_fails_is_listed_as_an_alarm()
    {
        var bodies = new ConcurrentQueue<string>();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var web = builder.Build();
        web.Urls.Add("http://127.0.0.1:0");
        web.Run(async http =>
        {
            using var reader = new StreamReader(http.Request.Body);
            bodies.Enqueue(await reader.ReadToEndAsync());
            await http.Response.WriteAsync("""{"errcode":310000,"errmsg":"sign not match"}""");
        });
        await web.StartAsync();
        var file = Path.Combine(_folder, "alarms.json");
        await File.WriteAllTextAsync(file, $$"""
            {
              "chat": { "type": "dingtalk", "url": "{{web.Urls.First()}}", "token": "abcd" },
              "hook": { "type": "webhook", "url": "{{web.Urls.First()}}" }
            }
            """);
        await using var store = await RunningStore.StartAsync(
            Path.Combine(_folder, "data"), ("alarm-file", file), ("cluster-name", "shop"));

        var test = await CommandRun.OfAsync("alarms", "test", "--endpoints", store.Endpoint);
        Assert.Equal((1, string.Empty), (test.Code, test.Error));
        Assert.Matches(
            "│ log +│ accepted +│\n│ chat +│ failed: DingTalk answered 310000: sign not match │\n│ hook +│ accepted ",
            test.Output);
        Assert.Equal(3, bodies.Count);
        Assert.All(bodies, body => Assert.Contains("Cluster shop.", body, StringComparison.Ordinal));

        await CommandRun.OfAsync("alarms", "raise", "disk", "Disk full", "--endpoints", store.Endpoint);
        CommandRun list;
        do
        {
            list = await CommandRun.OfAsync("alarms", "--endpoints", store.Endpoint);
            Assert.Equal(string.Empty, list.Error);
        }
        while (!list.Output.Contains("alarms.chat", StringComparison.Ordinal));

        Assert.Contains("DingTalk answered 310000: sign not match", list.Output, StringComparison.Ordinal);
    }
}
