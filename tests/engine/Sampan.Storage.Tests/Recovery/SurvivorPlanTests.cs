using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.Storage.Recovery;
using Sampan.Storage.Tests.Fixture;
using Sampan.Testing.Files;
using Sampan.TestSupport;

namespace Sampan.Storage.Tests.Recovery;

/// <summary>Purpose: all survivors choose the newest replica of each group, and no second leader (I-92).</summary>
public sealed class SurvivorPlanTests
{
    private static readonly Configuration _five = Configuration.Of(Members(1, 2, 3, 4, 5), []);

    private readonly SimulatedFileSystem _files = new(new Prng(5));

    public SurvivorPlanTests()
    {
        DataDirectory.Create(_files);
        DataDirectory.Write(_files, log =>
        {
            DataDirectory.AddGroup(log, 1);
            DataDirectory.AddGroup(log, 2);
            DataDirectory.AddGroup(log, 3);
        });
    }

    // Each replica is TERM.INDEX, with ! if it is not usable. The result is the source, the voters and the learners.
    [Theory]
    [InlineData("5.10 5.11", "2 of 1,2 and ")]
    [InlineData("6.3 5.11", "1 of 1,2 and ")]
    [InlineData("5.10 5.10", "1 of 1,2 and ")]
    [InlineData("5.10! 5.10", "2 of 2 and 1")]
    [InlineData("5.11! 5.10", "2 of 2 and ")]
    [InlineData("0.0! 5.10", "2 of 2 and ")]
    [InlineData("5.7 5.9 5.8", "2 of 1,2,3 and ")]
    [InlineData("5.7 5.9 5.8 5.6", "2 of 1,2,3 and ")]
    [InlineData("5.10! 5.10!", null)]
    public void The_newest_usable_replica_leads_those_that_can_follow_it(string logs, string? expected)
    {
        var replicas = logs.Split(' ').Select((log, i) =>
        {
            var numbers = Array.ConvertAll(log.TrimEnd('!').Split('.'), ulong.Parse);
            var last = new LogId(numbers[0], numbers[1]);
            return Replica(1, (ulong)i + 1, last, _five) with { IsUsable = log[^1] != '!' };
        }).ToList();

        Assert.Equal(expected, Describe(Succession.Decide(replicas)));
        Assert.Equal(expected, Describe(Succession.Decide(Enumerable.Reverse(replicas))));

        static string? Describe(Succession? found) => found?.ConfigurationOf(generation: 1) is { } next
            ? $"{found.Source.Self.Store} of {string.Join(',', next.Voters.ToArray())} and "
                + string.Join(',', next.Learners.ToArray())
            : null;
    }

    [Fact]
    public void Each_group_has_its_own_source_and_a_second_run_changes_nothing()
    {
        Survivor[] all = [Own(), Second()];

        var plan = Recovery(all).Run();

        Assert.Equal(
            [RecoveryOutcome.Recovered, RecoveryOutcome.Follows, RecoveryOutcome.Deleted],
            plan.Groups.Select(group => group.Outcome));
        var groups = DataDirectory.Start(_files).Groups.OrderBy(group => group.Group).ToArray();
        Assert.Equal(new HardState(10, new ReplicaId(1), 11), groups[0].HardState);
        Assert.Equal(Members(1, 2), groups[0].Configurations[^1].Configuration.Members.ToArray());
        Assert.Equal((10UL, 5UL), (groups[1].LastIndex, groups[1].HardState.Term));
        Assert.Equal(ReplicaId.None, groups[2].Replica);
        Assert.Equal((1UL, SurvivorText.HashOf(all)), (Own().Generation, Own().RecoveredBy));
        Assert.True(Recovery([all[1], all[0]]).Run() is { IsNeeded: false, Refusals: [], Generation: 1 });
    }

    [Fact]
    public void After_a_power_cut_at_any_call_the_same_command_completes_the_recovery()
    {
        DataDirectory.Write(_files, log => log.MarkIdle());
        Survivor[] all = [Own(), Second()];
        var disks = CrashScript.Run(
            _files,
            (files, _) => Recovery(files, all).Run(),
            (files, _) =>
            {
                Assert.Empty(Recovery(files, all).Run().Refusals);
                var found = new MajorityRecovery(files, DataDirectory.Folder).Describe();
                Assert.Equal((1UL, SurvivorText.HashOf(all)), (found.Generation, found.RecoveredBy));
                Assert.Equal([new LogId(10, 11), new LogId(5, 10)], found.Replicas.Select(one => one.Last));
            });
        Assert.True(disks > 20, $"{disks} disks");
    }

    /// <summary>A killed member can leave the end of its log in the page cache.</summary>
    [Fact]
    public void A_description_is_still_true_after_a_power_cut()
    {
        var prng = new Prng(8);
        CrashScript.Run(
            _files,
            (files, _) => DataDirectory.Write(files, log => DataDirectory.AddGroup(log, 4)),
            (files, _) =>
            {
                var described = SurvivorText.Encode(new MajorityRecovery(files, DataDirectory.Folder).Describe());
                var later = new MajorityRecovery(files.Crash(prng), DataDirectory.Folder).Describe();
                Assert.Equal(described, SurvivorText.Encode(later));
            });
    }

    [Theory]
    [InlineData("is of cluster 00000000000000c2")]
    [InlineData("store 2 has 2 descriptions")]
    [InlineData("no description is of this data directory")]
    [InlineData("have not taken part in the same recoveries")]
    [InlineData("has changed since its description")]
    [InlineData("store 2 cannot follow store 1 in group 1")]
    [InlineData("no survivor has a usable replica of group 4")]
    public void Descriptions_that_do_not_fit_are_refused(string reason)
    {
        var (own, second) = (Own(), Second());
        var damaged = Replica(4, 2, new LogId(5, 10), _five) with { IsUsable = false };
        Survivor[] all = reason.Split(' ')[^1] switch
        {
            "00000000000000c2" => [own, second with { Identity = second.Identity with { ClusterId = 0xC2 } }],
            "descriptions" => [own, second, second],
            "directory" => [second],
            "recoveries" => [own, second with { Generation = 1 }],
            "description" => [own with { Replicas = [.. own.Replicas.Skip(1)] }, second],
            "1" => [own, second with { Replicas = [.. second.Replicas.Skip(1)] }],
            _ => [own, second with { Replicas = [.. second.Replicas, damaged] }],
        };

        Assert.Contains(reason, Assert.Single(Recovery(all).Run().Refusals), StringComparison.Ordinal);
        Assert.Equal(SurvivorText.Encode(own), SurvivorText.Encode(Own()));
    }

    [Fact]
    public void A_description_of_format_1_is_read_only_if_it_is_intact()
    {
        var text = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests/compatibility/survivor-1.txt")).Trim();

        Assert.Equal(text.ReplaceLineEndings("\n"), SurvivorText.Encode(Second()));
        Assert.Equal(SurvivorText.HashOf([Second()]), SurvivorText.HashOf([SurvivorText.TryDecode(text)!]));
        Assert.NotNull(SurvivorText.TryDecode(text.ReplaceLineEndings("\r\n") + "\r\n"));
        for (var i = 0; i < text.Length; i++)
        {
            Assert.Null(SurvivorText.TryDecode(text[..i]));
            Assert.Null(SurvivorText.TryDecode($"{text[..i]}{(text[i] == 'Q' ? 'g' : 'Q')}{text[(i + 1)..]}"));
        }
    }

    private static Member[] Members(params ulong[] numbers) => Array.ConvertAll(numbers, DataDirectory.Member);

    private static SurvivingReplica Replica(ulong group, ulong store, LogId last, Configuration members) => new()
    {
        Group = new GroupId(group),
        Self = DataDirectory.Member(store),
        Last = last,
        Term = 9,
        IsUsable = true,
        Members = members,
    };

    // Store 2 is behind in group 1 and ahead in group 2. Group 3 has removed store 1.
    private static Survivor Second() => new(
        DataDirectory.Identity with { Store = new StoreId(2), Incarnation = new Incarnation(2, 2) },
        Generation: 0,
        RecoveredBy: default,
        [
            Replica(1, 2, new LogId(5, 9), DataDirectory.Three),
            Replica(2, 2, new LogId(5, 11), DataDirectory.Three),
            Replica(3, 2, new LogId(5, 12), Configuration.Of(Members(2, 3, 4), [])),
        ]);

    private Survivor Own() => new MajorityRecovery(_files, DataDirectory.Folder).Describe();

    private MajorityRecovery Recovery(Survivor[] all) => Recovery(_files, all);

    private static MajorityRecovery Recovery(IFileSystem files, Survivor[] all) => new(files, DataDirectory.Folder)
    {
        Survivors = new SurvivorGroups(all, IsOnAll: group => group.Value == 1, IsRescued: _ => false),
    };
}
