using System.Text.RegularExpressions;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: a command changes only what it states.</summary>
[Trait("Level", "Slow")]
public sealed class StatedChangeTests : IDisposable
{
    private const string Rule = "--voters 1 --voter-zones eu --leader-zone eu --learners 1 --learner-zone eu";

    // Each change follows those before it. Afterward, the output of the second command must match the pattern.
    private static readonly (string Change, string Show, string Expected)[] _steps =
    [
        ("topics create t --partitions 2 retention.ms=9", "topics", @"t\W+2\W.*retention.ms=9"),
        ("topics set t retention.bytes=7", "topics", @"t\W+2\W.*retention.bytes=7 retention.ms=9"),
        ("topics set t --partitions 4", "topics", @"t\W+4\W.*retention.bytes=7 retention.ms=9"),
        ("consumers reset g t --to earliest --partition 1", "consumers lag g", @"t\W+1\W+0\W+0\W"),
        ("consumers reset g t --to earliest --partition 0", "consumers lag g", @"t\W+1\W+0\W+0\W"),
        ("config set shop A=1 B=2", "config get shop B", "^2"),
        ("config set shop A=3", "config get shop B", "^2"),
        ("config set shop A=4 --label zone=eu --percent 10", "config status shop", "for zone=eu, 10 %"),
        ("config set shop --percent 50", "config status shop", "for zone=eu, 50 %"),
        ("config set shop --label version=2", "config status shop", "for version=2, 50 %"),
        ("config set shop --label *", "config status shop", "for 50 %"),
        ($"rule set {Rule}", "rule list", @"all keys\W+1 in eu\W+in eu\W+1 in eu"),
        ("rule set --voters 5", "rule list", @"all keys\W+5 in eu\W+in eu\W+1 in eu"),
        ("rule set --learner-zone *", "rule list", @"all keys\W+5 in eu\W+in eu\W+1 +│"),
        ("rule set --learners 2 --learner-zone eu", "rule list", @"all keys\W+5 in eu\W+in eu\W+2 in eu"),
        ("rule set --learners 0 --leader-zone *", "rule list", @"all keys\W+5 in eu\W+0 +│"),
        ("rule set a/ --keep-together 2", "rule list", @"a/\W+5 in eu\W+0\W+first 2 parts"),
        ("rule set a/ --learners 1", "rule list", @"a/\W+5 in eu\W+1\W+first 2 parts"),
        ("rule set --voters 3", "rule list", @"a/\W+3 in eu\W+1\W+first 2 parts"),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-stated-").FullName;

    [Fact]
    public async Task An_omitted_option_keeps_its_value()
    {
        await using var store = await RunningStore.StartAsync(
            _folder, ("zone", "eu"), ("listen-kafka-address", $"127.0.0.1:{Ports.Take(1)[0]}"));

        var wrong = new List<string>();
        foreach (var (change, show, expected) in _steps)
        {
            await RunAsync(change);
            var shown = await RunAsync(show);
            if (!Regex.IsMatch(shown, expected, default, TimeSpan.FromMinutes(1)))
            {
                wrong.Add($"After `{change}`, this does not match {expected}:\n{shown}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));

        // Concurrent commands keep each other's options too, both in a new rule and in an existing one.
        string[] options = ["--voters 1", "--leader-zone eu", "--learners 2", "--keep-together 4"];
        foreach (var prefix in (string[])["a/", "b/", "c/"])
        {
            await Task.WhenAll(options.Select(option => RunAsync($"rule set {prefix} {option}")));
            Assert.Matches($@"{prefix}\W+1 in eu\W+in eu\W+2\W+first 4 parts", await RunAsync("rule list"));
        }

        async Task<string> RunAsync(string command)
        {
            var run = await CommandRun.OfAsync([.. command.Split(' '), "--endpoints", store.Endpoint]);
            Assert.True(run.Code == 0, $"{command}: {run}");
            return run.Output;
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
