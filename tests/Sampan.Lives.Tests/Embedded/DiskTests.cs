using Sampan.Io;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>A state on disk whose checkpoint takes minutes, or whose code changes after a crash.</summary>
[Collection(Simulator.Shared)]
public sealed class DiskTests(Simulator simulator)
{
    [Fact]
    public Task A_new_member_waits_for_its_checkpoint() => simulator.RunAsync(world => Add(world, isUnderWay: false));

    [Fact]
    public Task A_new_member_waits_for_the_checkpoint_of_an_operator() =>
        simulator.RunAsync(world => Add(world, isUnderWay: true));

    [Fact]
    public Task A_replay_with_other_results_is_never_committed() => simulator.RunAsync(world =>
    {
        var application = Application.In(world);
        application.Journals = IJournals.OnDisk;
        var only = application.Add();
        application.Release();
        application.Start(only);
        var receipts = application.Groups[1];
        world.Repeat("write", () => only.Call(receipts.WriteAsync));
        only.Kill(losesPower: false);

        only.Computer.Files.Open(DiskJournal.BugPath, FileOpenMode.CreateNew).Dispose();
        application.Start(only);
        world.Pass(TimeSpan.FromSeconds(10));
        Assert.Contains("other results", only.Call(receipts.ReadAsync), StringComparison.Ordinal);
        only.Stop(isOrderly: true, losesPower: false);

        only.Computer.Files.DeleteFile(DiskJournal.BugPath);
        application.Start(only);
        world.Repeat("read", () => only.Call(receipts.ReadAsync));
    });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task A_full_disk_only_pauses_the_group(int members) => simulator.RunAsync(world =>
    {
        var application = Found(world, members);
        var receipts = application.Groups[1];
        var first = application.Members[0];
        world.Repeat("write", () => first.Call(receipts.WriteAsync));
        application.Members.ForEach(member => member.Computer.Fill(TimeSpan.FromSeconds(20)));
        application.KeepWriting();
        world.Await(() => first.Running!.Guards.Find(new(1))!.Trust.Pause is not null);
        Assert.Contains("storage of the state", first.FindProblem());
        world.Pass(TimeSpan.FromSeconds(20));
        application.AssertLikeNew();
    });

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, true)]
    [InlineData(3, false)]
    public Task A_start_on_a_full_disk_only_pauses_the_group(int members, bool isOrderly) => simulator.RunAsync(world =>
    {
        var application = Found(world, members);
        application.KeepWriting();
        world.Pass(TimeSpan.FromSeconds(5));
        application.Members.ForEach(member => member.Stop(isOrderly));
        application.Members.ForEach(member => member.Computer.Fill(TimeSpan.FromSeconds(20)));
        application.Members.ForEach(member => application.Start(member));

        world.Await(() => application.Members[0].Running is not null);
        Assert.Contains("storage of the state", application.Members[0].FindProblem());
        world.Pass(TimeSpan.FromSeconds(20));
        application.AssertLikeNew();
    });

    [Fact]
    public Task A_state_that_has_lost_a_commit_during_a_pause_never_serves() => simulator.RunAsync(world =>
    {
        var application = Found(world, members: 1);
        var (only, receipts) = (application.Members[0], application.Groups[1]);
        world.Repeat("write", () => only.Call(receipts.WriteAsync));
        world.Pass(TimeSpan.FromSeconds(5));
        only.Computer.Fill(TimeSpan.FromSeconds(5));
        application.KeepWriting();
        world.Await(() => only.Running!.Guards.Find(new(1))!.Trust.Pause is not null);

        only.Computer.Files.DeleteFile($"{Application.DataPath}/states/1/state/STATE");
        world.Pass(TimeSpan.FromSeconds(30));

        Assert.Contains("The state is at entry 0", only.FindProblem());
    });

    [Fact]
    public Task The_log_stays_until_a_checkpoint_can_be_opened() => simulator.RunAsync(world =>
    {
        var application = Application.In(world);
        application.Journals = IJournals.OnDisk;
        application.Settings = application.Settings with { SnapshotLogBytes = 64 * 1024 };
        var only = application.Add();
        application.Release();
        only.Computer.Files.Open(StateFile.BrokenCheckpointsPath, FileOpenMode.CreateNew).Dispose();
        application.Start(only);
        WriteMuch();
        Assert.Contains("has never written a usable checkpoint", only.FindProblem());
        only.Stop(isOrderly: true);
        application.Start(only);
        WriteMuch();
        Assert.Equal(1UL, only.Running!.Host.StatusOf(new(1))!.FirstIndex);

        only.Computer.Files.DeleteFile(StateFile.BrokenCheckpointsPath);
        world.Pass(TimeSpan.FromMinutes(2));
        WriteMuch();
        Assert.True(only.Running.Host.StatusOf(new(1))!.FirstIndex > 1);
        Assert.Null(only.FindProblem());

        void WriteMuch()
        {
            for (var i = 0; i < 6; i++)
            {
                world.Repeat("write", () => only.Call(store => Task.WhenAll(Enumerable.Range(0, 500).Select(
                    number => store.Group<DiskJournal>(1).ProposeAsync(new Journal.Append(number)).AsTask()))));
                world.Pass(TimeSpan.FromSeconds(2));
            }
        }
    });

    private static Application Found(World world, int members)
    {
        var application = Application.In(world);
        application.Journals = IJournals.OnDisk;
        new Operator(world, application).Found(members);
        return application;
    }

    private static void Add(World world, bool isUnderWay)
    {
        var application = Application.In(world);
        application.Journals = IJournals.OnDisk;
        new Operator(world, application).Found(members: 1);
        var leader = application.Members[0];
        var group = leader.Running!.Group<DiskJournal>(1);
        var added = application.Add();
        application.Start(added);
        leader.Computer.LargeStateTime = added.Computer.LargeStateTime = TimeSpan.FromMinutes(2);
        _ = isUnderWay ? group.Raft.TakeSnapshotAsync(CancellationToken.None).AsTask() : null;

        var adding = group.AddMemberAsync(added.Id);
        world.Pass(TimeSpan.FromMinutes(3));
        Assert.False(adding.IsCompleted, $"{adding.Exception}");
        world.RunUntil(() => adding.IsCompleted, TimeSpan.FromMinutes(5));
        Assert.True(adding.IsCompletedSuccessfully, $"{adding.Exception}");
    }
}
