using System.Text;
using Sampan.Io;
using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Protocol.Etcd;
using Sampan.Server.Members;
using Sampan.Server.Options;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A starting member never becomes a second cluster or a second copy of a member.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class IdentityTests(Simulator simulator)
{
    private static readonly TimeSpan _moment = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData("test", "store-9", false, "and is named test.")]
    [InlineData("test", "store-2", false, "and is named test.")]
    [InlineData("m1", "store-9", false, "and lists none of the other members")]
    [InlineData("m1", "store-2", true, "already runs")]
    [InlineData("m1", "store-2", false, null)]
    public Task A_copy_is_refused_and_a_moved_member_is_not(string name, string peer, bool runs, string? refusal) =>
        simulator.RunAsync(world =>
        {
            var admin = new Administrator(world).Found(members: 3);
            var (original, copy) = (admin.Cluster.Members[0], admin.Cluster.CreateNode());
            world.Pass(_moment);
            original.Stop();
            copy.Computer.CopyDisk(original.Computer);
            admin.Start(runs ? [original] : []);
            world.Pass(_moment);
            copy.Flags["name"] = name;
            copy.Flags[Node.State] = "existing";
            copy.Flags[Node.Peers] = $"{name}={copy.Url},m2=http://{peer}:1";

            copy.MayFail = runs;
            copy.Start();
            world.Pass(2 * _moment);

            var answer = copy.Call(admin.Cluster.Loads[0].CheckAsync);
            Assert.Contains(refusal ?? "serves", answer ?? "serves", StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(true, "already runs")]
    [InlineData(false, "lists none")]
    public Task A_clone_is_refused_with_the_same_settings_or_alone(bool keepsUrl, string outcome) =>
        simulator.RunAsync(world =>
        {
            var admin = new Administrator(world).Found(members: 3);
            var (original, copy) = (admin.Cluster.Members[0], admin.Cluster.CreateNode());
            world.Pass(_moment);
            original.Stop();
            copy.Computer.CopyDisk(original.Computer);
            copy.Flags["name"] = original.Name;
            Administrator.List([copy], "existing");
            if (keepsUrl)
            {
                original.Flags.ToList().ForEach(flag => copy.Flags[flag.Key] = flag.Value);
                original.Start();
                world.Pass(_moment);
            }

            copy.MayFail = keepsUrl;
            copy.Start();
            world.Pass(2 * _moment);

            Assert.Contains(outcome, copy.Exit, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_cluster_with_only_etcd_keys_keeps_its_addresses_with_another_token() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3);
        world.Pass(_moment);

        new Mistakes(world, admin).ChangeToken();

        admin.Cluster.Do("read", admin.Cluster.Loads[0].CheckAsync);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_only_founder_does_not_found_its_cluster_again(bool isRestored) => simulator.RunAsync(world =>
    {
        var admin = Grow(world, isRestored);

        new Mistakes(world, admin).StartWiped();

        admin.UseAllParts();
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public Task The_only_founder_stops_whenever_its_members_return(bool isRestored, bool restarts) =>
        simulator.RunAsync(world =>
        {
            var admin = Grow(world, isRestored);
            var (first, others) = (admin.Cluster.Members[0], admin.Cluster.Members[1..]);
            admin.StopAll();
            first.Computer.Wipe();
            first.MayFail = true;
            first.Start();
            world.Pass(TimeSpan.FromMinutes(1));
            Assert.Null(first.Call(member => EtcdKeys.PutAsync(member, "alone", [])));
            if (restarts)
            {
                first.Restart();
            }

            admin.Start(others);
            world.Pass(_moment);
            Assert.Contains("has known another data directory", first.Exit, StringComparison.Ordinal);

            others.ForEach(member => member.Kill());
            first.Start();
            world.Pass(_moment);
            Assert.Contains("is excluded from its cluster", first.Exit, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_empty_founder_acknowledges_nothing_beside_its_running_members(bool isReplaced) =>
        simulator.RunAsync(world =>
        {
            var admin = Grow(world, isRestored: false);
            var first = admin.Cluster.Members[0];
            first.Kill();
            first.Computer.Wipe();
            first.MayFail = true;
            if (isReplaced)
            {
                admin.Remove(first);
                var request = new MemberAddRequest { PeerURLs = { first.Url } };
                admin.Cluster.Do("add", member => member.EtcdAsync<MemberAddResponse>(request));
            }

            // The members dial about once a second.
            world.CutOff([first.Computer]);
            world.Plan(TimeSpan.FromSeconds(1.5), world.Heal);
            first.Start();
            world.Await(() => first.Running is not null || first.Exit is not null);

            Assert.NotNull(first.Call(member => EtcdKeys.PutAsync(member, "lost", [])));
            Assert.Contains("has known another data directory", first.Exit, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_clone_of_the_only_founder_is_refused_although_its_state_is_new() => simulator.RunAsync(world =>
    {
        var admin = Grow(world, isRestored: false);
        var (first, clone) = (admin.Cluster.Members[0], admin.Cluster.CreateNode());
        first.Stop();
        clone.Computer.CopyDisk(first.Computer);
        Administrator.List([clone], "new");

        clone.Start();
        world.Pass(_moment);

        Assert.Contains($"and is named {clone.Name}", clone.Exit, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_founder_ignores_a_later_list_of_founders_also_after_a_recovery() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3);
        admin.Add(admin.Cluster.CreateNode());
        admin.Cluster.AwaitNoProblem();

        new Mistakes(world, admin).RewriteSettings();
        admin.Cluster.AwaitNoProblem();

        Administrator.List(admin.Cluster.Members, "new");
        admin.StopAll();
        admin.Recover(admin.Cluster.Members[0]);
    });

    [Fact]
    public Task All_members_move_at_once_if_their_lists_have_the_new_addresses() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3).UseAllParts();
        var (members, old) = (admin.Cluster.Members, admin.Cluster.Members.ToList());
        admin.StopAll();
        members.Clear();
        members.AddRange(old.Select(_ => admin.Cluster.CreateNode()));
        var list = old
            .Zip(members, (was, now) => new ClusterMember { Id = was.Id, Name = was.Name, PeerUrl = new(now.Url) })
            .ToArray();
        foreach (var (was, now) in old.Zip(members))
        {
            now.Flags["name"] = was.Name;
            now.Computer.CopyDisk(was.Computer);
            KnownMembers.MaybeWrite(now.Computer.Files, Node.DataPath, list);
        }

        admin.Start(members);

        admin.Cluster.AssertLikeNew();
    });

    [Fact]
    public Task A_restore_refuses_the_settings_from_before_a_change_of_the_members() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3);
        var members = admin.Cluster.Members;
        admin.Add(admin.Cluster.CreateNode());
        admin.Cluster.AwaitNoProblem();
        admin.Remove(members[0]);
        var backup = admin.Save();
        admin.StopAll();

        Assert.False(admin.TryRestore(backup));

        Administrator.List(members, "new");
        Assert.True(admin.TryRestore(backup));
        admin.Start(members);
        admin.UseAllParts();
    });

    [Fact]
    public Task Undoing_a_recovery_takes_a_step() =>
        simulator.RunAsync(world =>
        {
            var admin = new Administrator(world);
            var (survivor, old) = (admin.Found(members: 3).Cluster.Members[0], admin.Cluster.Members[1..]);
            old.ForEach(member => member.MayFail = true);
            admin.Recover(survivor);
            world.Repeat("fence the old site", () => old.Find(member => member.Exit is null)?.Name);
            survivor.Kill();

            admin.Start(old);
            world.Pass(_moment);
            Assert.All(old, member => Assert.Null(member.Running));

            old.ForEach(member => member.Kill());
            old.ForEach(member => member.Computer.Files.DeleteFile(Path.Combine(Node.DataPath, "excluded")));
            admin.Start(old);
            world.Repeat("read", () => old[0].Call(admin.Cluster.Loads[0].CheckAsync));
        });

    /// <summary>The member can meet the recovered one before, while or after it creates its first group.</summary>
    [Fact]
    public Task A_founder_that_returns_empty_after_a_recovery_exits_for_good() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3);
        var (survivor, wiped) = (admin.Cluster.Members[0], admin.Cluster.Members[1]);
        admin.StopAll();
        admin.Recover(survivor);
        wiped.MayFail = true;
        var reasons = new List<string>();
        while (!reasons.Exists(IsOvertaken) && reasons.Count < 500)
        {
            wiped.Computer.Wipe();
            wiped.Start();
            wiped.Computer.Process!.PauseThread("group-0", world.UpTo(0.03));
            world.Await(() => wiped.Exit is not null);
            Assert.True(wiped.IsRemoved, $"systemd would restart it after: {wiped.Exit}");
            reasons.Add(wiped.Exit!);
        }

        Assert.All(reasons, reason => Assert.Contains("recover`", reason, StringComparison.Ordinal));
        Assert.Contains(reasons, IsOvertaken);

        static bool IsOvertaken(string reason) => reason.Contains("it was created here", StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("sampan members 1\n2a https://[::1]:2380 a%20b\n", true)]
    [InlineData("sampan members 2\n2a https://[::1]:2380 a%20b\n", false)]
    [InlineData("sampan members 1\n2a https://[::1]:23", false)]
    [InlineData("sampan members 1\n2a /path a\n", false)]
    public Task The_list_of_members_has_format_1_and_any_other_is_replaced(string text, bool isValid) =>
        simulator.RunAsync(world =>
        {
            var files = new Computer(world, number: 1).Files;
            ClusterMember[] members = [new() { Id = 42, Name = "a b", PeerUrl = new("https://[::1]:2380") }];
            using (var file = files.Open(KnownMembers.PathIn("/"), FileOpenMode.CreateNew))
            {
                file.Write(0, Encoding.UTF8.GetBytes(text));
            }

            Assert.Equal(isValid ? members : [], KnownMembers.Read(files, "/"));
            Assert.Equal(!isValid, KnownMembers.MaybeWrite(files, "/", members));
            Assert.Equal(members, KnownMembers.Read(files, "/"));
        });

    // Founds a cluster with one member, and adds two.
    private static Administrator Grow(World world, bool isRestored)
    {
        var admin = new Administrator(world);
        var first = admin.Found(members: 1).Cluster.Members[0];
        if (isRestored)
        {
            new Lifetime(world, admin).Restore();
            first.Flags[Node.State] = "new";
        }

        admin.Add(admin.Cluster.CreateNode());
        admin.Add(admin.Cluster.CreateNode());
        admin.Cluster.AwaitNoProblem();
        return admin;
    }
}
