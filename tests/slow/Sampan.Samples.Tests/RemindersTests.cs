using Sampan.Server;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the commands at the top of the sample Reminders work.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class RemindersTests(SamplePackages packages)
{
    [Fact]
    public async Task A_broken_handler_raises_an_alarm_and_gets_its_message_after_the_repair()
    {
        await using var cluster = await LocalServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{Ports.Take(1)[0]}") };
        using var service = new ChildProcess(
            packages.ProgramOf("Reminders"),
            $"--urls={http.BaseAddress}",
            $"--SampanServices:Endpoints={cluster.Endpoint}",
            $"--SampanServices:Kafka={cluster.KafkaAddress}",
            $"--SampanServices:LastGoodFile={packages.NewFolder()}/last-good.json",
            "--SampanServices:StartTimeout=2m");
        await service.LineAsync("Application started");
        await RunUntilAsync("topics", "reminders.mail.retry");
        await PostAsync("/ann/call-bob/1");
        await service.LineAsync("Mail to ann: call-bob");

        await SetAsync("down", release: 1);
        await PostAsync("/ann/buy-milk/0");
        await service.LineAsync("it goes to reminders.mail.dead");
        await RunUntilAsync("alarms", "messages.reminders.mail");
        await RunUntilAsync("dead reminders mail", "down");

        await SetAsync("up", release: 2);
        await RunUntilAsync("dead reminders mail retry", "Sent 1 dead letter");
        await service.LineAsync("Mail to ann: buy-milk");

        async Task PostAsync(string path)
        {
            using var answer = await http.PostAsync(new Uri(path, UriKind.Relative), content: null);
            Assert.True(answer.IsSuccessStatusCode, service.Output);
        }

        async Task SetAsync(string state, int release)
        {
            await RunUntilAsync($"config set reminders MailServer={state}", "reminders");
            await RunUntilAsync("config status reminders", $"│ {release} ");
        }

        // Each attempt starts a process, so the loop does not spin.
        async Task RunUntilAsync(string command, string expected)
        {
            for (var attempt = 1; ; attempt++)
            {
                var (_, said) = await service.WhileRunningAsync(
                    MemberProcess.RunAsync([.. command.Split(' '), "--endpoints", cluster.Endpoint]));
                if (said.Contains(expected, StringComparison.Ordinal))
                {
                    return;
                }

                Assert.True(attempt < 500, $"sampan {command}: {said}");
            }
        }
    }
}
