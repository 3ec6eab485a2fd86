using System.Net;
using Sampan.Queue.Catalog;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Health;

/// <summary>Calls the HTTP endpoints of a member.</summary>
internal static class HealthCalls
{
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(3);

    /// <summary>Makes the cluster create all kinds of groups, and waits until they can do without the member.</summary>
    public static async Task<Topic> UseAllPartsAsync(TestStore member)
    {
        await member.PutAsync("has", "a leader");
        await SampanKeyValueExtensions.KeyValues(member.Server.Host, _limit).PutAsync("a", "1");
        await member.Server.Queue.EnsureAsync(CancellationToken.None);
        var created = await member.Server.Queue.CreateTopicAsync("t", 1, [], isDryRun: false, CancellationToken.None);
        Assert.NotNull(created.Topic);
        await UntilAsync(member, "/safe-to-stop", "is safe to stop");
        return created.Topic;
    }

    public static async Task<(HttpStatusCode Code, string Text)> GetAsync(TestStore member, string path)
    {
        using var answer = await member.Http.GetAsync(new Uri(path, UriKind.Relative));
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    public static async Task UntilAsync(TestStore member, string path, string expected)
    {
        var time = member.Server.Host.Time;
        var begun = time.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100), time);
        while ((await GetAsync(member, path)).Text is var text && !text.Contains(expected, StringComparison.Ordinal))
        {
            Assert.True(time.GetElapsedTime(begun) < _limit, $"{path} lacks {expected}: {text}");
            await timer.WaitForNextTickAsync();
        }
    }
}
