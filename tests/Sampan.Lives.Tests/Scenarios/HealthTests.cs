using Sampan.Base;
using Sampan.Composition;
using Sampan.Engine;
using Sampan.GroupAccess;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Machine;
using Sampan.Regions.Health;
using Sampan.Regions.Protocol;
using Sampan.Server.KeyValues;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>Members find their own faults, report them, and work around them.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class HealthTests(Simulator simulator)
{
    [Fact]
    public Task A_metric_counts_the_conflicts_of_busy_accounts() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 1);
        var ledger = new Ledger(world, admin);
        Assert.Contains("\nsampan_regions_conflicts_total 0\n", ReadMetrics(), StringComparison.Ordinal);

        ledger.RushUntilKeysAreShared();

        Assert.Matches("\nsampan_regions_conflicts_total [1-9]", ReadMetrics());

        string ReadMetrics()
        {
            var text = new MetricsText();
            admin.Cluster.Do("read the metrics", member =>
                member.Member.Parts.OfType<KeyValuePart>().Single().WriteMetricsAsync(text, default));
            return text.ToString();
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_replica_with_another_value_stops_serving_and_is_repaired(bool isBusy) => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 3).Cluster;
        var wrong = cluster.Members[1];
        cluster.Do("put", async member => await member.Keys.PutAsync("balance", "100"));
        cluster.AwaitNoProblem();
        KeepWriting();

        byte[] key = [0, 0, 0, 1, 0, 0, 0, 1, 4, .. "balance"u8];
        var (database, batch) = (wrong.Running!.Core.Regions.Database, new StorageBatch());
        Assert.True(database.TryRead(key, out var stored));
        batch.Put(key, (byte[])[.. stored.Span[..^1], (byte)'1']);
        database.Write(batch);

        Assert.Contains("region 1 on m2 differ from", cluster.AwaitProblem("keys_differ"), StringComparison.Ordinal);
        cluster.AwaitProblem("keys_replaced");
        world.Pass(TimeSpan.FromSeconds(40));

        // If the log was compacted, the member reports the missing files until its next start.
        wrong.Restart();
        cluster.AwaitNoProblem();
        Assert.Null(wrong.Call(
            async member => Assert.Equal("100", $"{(await member.Keys.GetAsync("balance"))?.Value}")));

        void KeepWriting()
        {
            if (isBusy)
            {
                _ = cluster.Members[0].Running!.Keys.AddAsync("count", 1).AsTask();
                world.Plan(world.UpTo(0.1), KeepWriting);
            }
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_replica_that_differs_gives_nothing_until_its_repair(bool isLeader) => simulator.RunAsync(world =>
    {
        var region = RegionNumber.ToGroup(RegionNumber.First);
        var cluster = new Administrator(world).Found(members: 3).Cluster;
        var wrong = cluster.Members[1];
        cluster.Do("put", async member => await member.Keys.PutAsync("balance", "100"));

        // A member repairs itself only once, until this folder is deleted.
        wrong.Stop();
        wrong.Computer.Files.CreateDirectory(Path.Combine(Members.Node.DataPath, "regions-damaged-1"));
        wrong.Start();
        cluster.AwaitNoProblem();
        cluster.Lead(isLeader ? wrong : cluster.Members[0], region);
        byte[] key = [0, 0, 0, 1, 0, 0, 0, 1, 4, .. "balance"u8];
        var (database, batch) = (wrong.Running!.Core.Regions.Database, new StorageBatch());
        Assert.True(database.TryRead(key, out var stored));
        batch.Put(key, (byte[])[.. stored.Span[..^1], (byte)'1']);
        database.Write(batch);
        database.Flush();
        cluster.AwaitProblem("file_damaged");

        AssertGivesNothing();
        wrong.Restart();
        world.Pass(TimeSpan.FromSeconds(1));
        AssertGivesNothing();
        Assert.Null(cluster.Members[0].Call(async member => await member.Keys.PutAsync("other", "1")));

        void AssertGivesNothing()
        {
            var core = wrong.Running!.Core;
            var replica = new LocalChannel(region, core.Host).Group;
            Func<Clients, Task>[] calls =
            [
                member => member.Keys.GetAsync("balance", ReadConsistency.Local).AsTask(),
                _ => replica.TakeSnapshotAsync(default).AsTask(),
                _ => replica.ReadAsync(RegionFormat.ReadChunk(), ReadConsistency.Local, default).AsTask(),
                _ => replica.TransferLeadershipAsync(replica.Status.Replica, default).AsTask(),
            ];
            Assert.All(calls, call => Assert.Contains(
                "differs from that of the majority", $"{wrong.Call(call)}", StringComparison.Ordinal));
            var question = StoreQuestions.Encode(region.Value, (ulong)world.Now.AddSeconds(1).UtcTicks);
            Assert.Null(wrong.Call(
                async _ => Assert.Empty(await core.Regions.Comparison!.AnswerAsync(new ByteReader(question)))));
        }
    });

    [Theory]
    [InlineData("12 3", "123", "3")]
    [InlineData("1 2", "123", "")]
    [InlineData("1 2 3", "123", "")]
    [InlineData("1 2", "12", "")]
    [InlineData("12 3", "12345", "")]
    [InlineData("4 123 5", "12345", "45")]
    [InlineData("145 23", "123", "145")]
    [InlineData("145 2", "123", "")]
    [InlineData("1 2", "1", "")]
    [InlineData("1 23", "1", "")]
    [InlineData("12 3", "1", "3")]
    [InlineData("12 3", "12", "3")]
    public void Only_a_majority_of_the_voters_outvotes_a_replica(string parties, string voters, string outvoted)
    {
        var found = HashVote.FindOutvoted([.. parties.Split(' ').Select(StoresOf)], StoresOf(voters));
        Assert.Equal(StoresOf(outvoted), found);

        static ulong[] StoresOf(string digits) => [.. digits.Select(digit => (ulong)(digit - '0'))];
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_job_that_keeps_failing_is_a_problem_until_it_succeeds(bool isOptional) => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 1).Cluster;
        Exception? failure = isOptional
            ? new InvalidDataException("secret")
            : new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "secret");
        var jobs = cluster.Members[0].Running!.Core.Host.Jobs;
        _ = jobs.Start(new StoreJob("tidy up", _ => failure is null ? Task.CompletedTask : throw failure)
        {
            IsOptional = isOptional,
        });

        world.Pass(TimeSpan.FromSeconds(50));
        Assert.Empty(jobs.Failing);
        Assert.EndsWith("for over a minute: tidy up.", cluster.AwaitProblem("job_failing"), StringComparison.Ordinal);

        failure = null;
        cluster.AwaitNoProblem();
    });

    [Fact]
    public Task An_open_removal_counts_on_other_members_and_a_refused_one_does_not() => simulator.RunAsync(world =>
    {
        var members = new Administrator(world).Found(members: 3).Cluster.Members;
        var guards = members.ConvertAll(member => member.Running!.Core.Cluster.Removals);

        Assert.Null(members[0].Call(_ => guards[0].RunAsync(members[2].Id, RemoveAnotherAsync, default)));

        Assert.Equal([members[2].Id], guards[0].GetLeaving());

        Task RemoveAnotherAsync() => Assert.ThrowsAsync<GrpcException>(
            () => guards[1].RunAsync(members[0].Id, () => Task.CompletedTask, default));
    });

    [Fact]
    public Task A_rescue_does_not_wait_for_a_member_that_is_down() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3).UseAllParts();
        var members = admin.Cluster.Members;
        var region = new GroupId(members[0].Running!.Core.Queue.Catalog.View.FindTopic("orders")!.Regions[0]);

        members[2].Kill();
        members[..2].ForEach(member => member.Restart());

        world.Repeat("plan a rescue", () => members[0].Call(async member => Assert.Equal(
            QueueCommandKind.Continue,
            QueueCommands.KindOf(await member.Core.Queue.Skips.PlanAsync(region, isEmpty: false, default)))));
    });

    // A restore gives the empty first region a voter on each member.
    [Fact]
    public Task A_cluster_that_is_founded_with_five_members_survives_two_failures() => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 5).UseAllParts().Cluster;
        var members = world.Shuffle(cluster.Members);

        Array.ForEach(members[..2], member => member.Kill());

        cluster.AssertServes(members[2..]);
    });

    [Fact]
    public Task Three_of_five_founders_become_healthy_without_another_rule() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 5).UseAllParts();

        new Lifetime(world, admin).Rescue();

        admin.Cluster.AssertLikeNew();
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task An_empty_region_shrinks_with_its_cluster(bool isLost) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 5).UseAllParts().KeepThreeVoters();
        new Lifetime(world, admin).Restore();
        admin.Cluster.AwaitNoProblem();

        admin.Cluster.Members[..(isLost ? 1 : 0)].ForEach(member => member.Kill());
        admin.Remove(admin.Cluster.Members[0]);
        world.Pass(TimeSpan.FromSeconds(15));

        admin.Cluster.AwaitNoProblem();
    });
}
