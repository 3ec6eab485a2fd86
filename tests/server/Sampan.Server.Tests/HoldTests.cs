using System.Text;
using Sampan.Base;
using Sampan.Cli.Tests;
using Sampan.Health;
using Sampan.Server.Alarms;
using Sampan.Server.Tests.Health;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests;

/// <summary>
/// Purpose: a new format waits for all members and for the end of a hold, and version 0.4 gets all names that it asks
/// for.
/// </summary>
[Trait("Level", "Slow")]
public sealed class HoldTests : IDisposable
{
    // Version 0.4 refuses each of these formats unless all answers and the hold list it.
    private const string Settled = "key-expiry,producer-expiry,clock-offsets,rule-inheritance,topic-settings,"
        + "topic-compaction,consumer-protocol,kafka-listeners,transactions,if-present,shared-keys,offset-jumps,"
        + "partition-lives,shared-numbers,ranges,key-messages,command-ids";

    private static readonly Feature _next = new("next", "this test");

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-hold-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Answers_and_holds_list_the_settled_names()
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.PutAsync("ready", "yes");
        var questions = member.Server.Host.Questions;
        byte[] aboutAnother = [(byte)Question.FeaturesOfAnother, .. StoreQuestions.Encode(7)];
        byte[] aboutItself = [(byte)Question.Features];

        Assert.Equal($"{Settled},saga-fence", Encoding.UTF8.GetString(await questions.AnswerAsync(aboutItself)));
        Assert.Equal(Settled, Encoding.UTF8.GetString(await questions.AnswerAsync(aboutAnother)));
        var lines = (await RunAsync(member, "hold")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(Settled.Split(',').Select(name => $"{name}: allowed"), lines.Skip(1));
        Assert.Equal(Settled, await member.GetAsync(FeatureTable.HoldKey));
        await HealthCalls.UntilAsync(member, "/problems", "formats_held");

        Assert.StartsWith("New formats are not held back.", await RunAsync(member, "finish"), StringComparison.Ordinal);
        Assert.Null(await member.GetAsync(FeatureTable.HoldKey));
    }

    [Fact]
    public async Task An_outdated_hold_is_replaced()
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.PutAsync(FeatureTable.HoldKey, Settled[..Settled.IndexOf(",partition", StringComparison.Ordinal)]);

        await Poll.UntilAsync(() => member.GetAsync(FeatureTable.HoldKey), hold => hold is Settled);
    }

    [Fact]
    public async Task A_member_does_not_undo_a_command_that_ran_after_it_read_the_hold()
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.PutAsync("ready", "yes");
        var keys = new StoreAlarms(StoreAlarms.Keys, member.Server.Host, Timeout.InfiniteTimeSpan, TimeProvider.System);

        await AssertWriteAfterAsync("hold", Settled);
        await AssertWriteAfterAsync("status", $"{Settled},late");
        await AssertWriteAfterAsync("finish", expected: null);

        async Task AssertWriteAfterAsync(string step, string? expected)
        {
            var (_, revision) = await keys.ReadVersionAsync(FeatureTable.HoldKey, default);
            await RunAsync(member, step);
            await keys.WriteIfUnchangedAsync(FeatureTable.HoldKey, $"{Settled},late", revision, default);
            Assert.Equal(expected, await member.GetAsync(FeatureTable.HoldKey));
        }
    }

    [Fact]
    public async Task A_new_format_begins_a_hold_and_waits_for_all_members_and_its_end()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using var old = new TestStore(options[0]);
        await using var upgraded = new TestStore(options[1]);
        upgraded.Server.Host.Features.Added = [_next];
        await Task.WhenAll(old.StartAsync(), upgraded.StartAsync());

        await Poll.UntilAsync(() => old.GetAsync(FeatureTable.HoldKey), hold => hold is Settled);
        Assert.Matches("next: .* member store0 runs an earlier release", await RunAsync(upgraded, "status"));

        old.Server.Host.Features.Added = [_next];
        Assert.Matches("next: .* held back", await RunAsync(upgraded, "hold"));
        Assert.Contains("next: allowed", await RunAsync(upgraded, "finish"), StringComparison.Ordinal);
        Assert.Contains("next: allowed", await RunAsync(upgraded, "hold"), StringComparison.Ordinal);

        // A member that has missed the answer of a stopped one learns it from the others.
        var question = new ByteReader(StoreQuestions.Encode(options[0].Self.Id));
        var heard = upgraded.Server.Host.Features.AnswerForAnother(question);
        Assert.Equal($"{Settled},next", Encoding.UTF8.GetString(heard));
    }

    private static async Task<string> RunAsync(TestStore member, string step)
    {
        var run = await CommandRun.OfAsync("upgrade", step, "--endpoints", member.Options.ClientUrls[0]);
        Assert.True(run.Code == 0, run.Error);
        return run.Output;
    }
}
