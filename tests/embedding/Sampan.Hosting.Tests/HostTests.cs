using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Hosting.Tests;

/// <summary>Purpose: a web service keeps replicated state, and its host starts, checks and stops the store.</summary>
public sealed class HostTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-hosting-").FullName;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_quick_start_keeps_its_state()
    {
        for (var run = 1; run <= 2; run++)
        {
            await using var host = await TestHost.StartAsync(_folder);
            Assert.Equal(run * 5, await host.PostAsync(5));
            using var client = host.Client;
            Assert.Equal($"{run * 5}", await client.GetStringAsync("/"));
            Assert.Equal(HealthStatus.Healthy, (await host.CheckAsync()).Status);
            Assert.Same(host.Counter, host.App.Services.GetRequiredKeyedService<Group<Counter>>(1UL));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_state_that_throws_makes_the_store_unhealthy_and_loses_nothing()
    {
        await using (var host = await TestHost.StartAsync(_folder))
        {
            await host.PostAsync(5);
            var failure = await Assert.ThrowsAsync<RaftException>(
                async () => await host.Counter.ProposeAsync(new Counter.Fail()));
            Assert.Contains("The command \"fail\" at ", failure.Message);
            Assert.Contains("NotSupportedException: not today", failure.Message);
            // The caller may get its answer before the store has published the new status of the group.
            await foreach (var status in host.Counter.WatchAsync())
            {
                if (status.Failure is not null)
                {
                    break;
                }
            }

            var health = await host.CheckAsync();
            Assert.Equal(HealthStatus.Unhealthy, health.Status);
            Assert.Contains("start the store with corrected code", health.Description);
        }
    }

    [Fact]
    public async Task A_new_store_does_not_run_alone_by_mistake()
    {
        var host = TestHost.CreateIn(Environments.Production, _folder);
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => host.App.StartAsync());
        Assert.StartsWith("Stores is \"\"", failure.Message);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_that_has_run_alone_continues_in_production()
    {
        await using (var first = await TestHost.StartAsync(_folder))
        {
            await first.PostAsync(5);
        }

        await using var host = TestHost.CreateIn(Environments.Production, _folder);
        await host.App.StartAsync();
        Assert.Equal(6, await host.PostAsync(1));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_listed_store_runs_alone_in_production_and_keeps_its_list()
    {
        await using var host = TestHost.CreateIn(Environments.Production, _folder, [.. FreePorts.Take(1)]);
        await host.App.StartAsync();
        Assert.Equal(1, await host.PostAsync(1));
        Assert.Throws<ArgumentException>("Stores", () => host.Store.SetStores(new Dictionary<ulong, string>()));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_port_in_use_fails_the_start_with_one_sentence()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var address = taken.LocalEndpoint.ToString();
        var host = TestHost.Create(_folder, ("Stores:1", address), ("Stores:2", "127.0.0.1:1"), ("Founders", "1"));
        var failure = await Assert.ThrowsAsync<SampanException>(() => host.App.StartAsync());
        Assert.Contains($"{address} (setting Stores:1)", failure.Message, StringComparison.Ordinal);
        Assert.Contains("in use", failure.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_directory_of_another_store_is_refused()
    {
        await using (await TestHost.StartAsync(_folder, ("Cluster", "one")))
        {
            // It writes its identity.
        }

        var host = TestHost.Create(_folder, ("Cluster", "two"));
        var failure = await Assert.ThrowsAsync<SampanException>(() => host.App.StartAsync());
        Assert.Contains($"{_folder} belongs to", failure.Message, StringComparison.Ordinal);
        Assert.Contains("\"two\" (setting Cluster)", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_leader_that_stops_hands_over_and_the_others_continue()
    {
        // A store that stops waits for its successor only for one election timeout.
        var settings = FreePorts.TakeFounders(3);
        var hosts = await Task.WhenAll(Enumerable.Range(1, 3).Select(store => TestHost.StartAsync(
            Path.Combine(_folder, $"{store}"), [("Store", $"{store}"), ("ElectionTimeout", "5s"), .. settings])));
        Assert.Equal([1, 2, 3], (await Task.WhenAll(hosts.Select(host => host.PostAsync(1)))).Order());
        var leader = hosts.First(host => host.Counter.Raft.Status.IsLeader);
        var others = hosts.Except([leader]).ToArray();
        await leader.DisposeAsync();
        // No election was needed.
        Assert.Contains(others, host => host.Counter.Raft.Status.Leader != ReplicaId.None);
        Assert.Equal(4, await others[0].PostAsync(1));
        Assert.Equal(5, await others[1].PostAsync(1));
        foreach (var host in others)
        {
            await host.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_that_waits_for_others_is_degraded_and_says_why()
    {
        await using var host = await TestHost.StartAsync(
            _folder, [.. FreePorts.TakeFounders(3), ("RequestTimeout", "200ms")]);
        var health = await host.CheckAsync();
        for (var i = 0; i < 100 && !health.Description!.Contains("missing", StringComparison.Ordinal); i++)
        {
            var failure = await Assert.ThrowsAsync<RaftException>(
                async () => await host.Counter.ProposeAsync(new Counter.Add(1)));
            // On a busy machine, the time can pass before the store has answered that there is no leader.
            Assert.Equal(RaftErrorCode.TimedOut, failure.Code);
            health = await host.CheckAsync();
        }

        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("missing: store 2, store 3", health.Description);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_that_began_alone_grows_although_the_others_call_themselves_founders()
    {
        var settings = FreePorts.TakeFounders(4);
        await using (var alone = await TestHost.StartAsync(Path.Combine(_folder, "1")))
        {
            Assert.Equal(5, await alone.PostAsync(5));
        }

        var hosts = await Task.WhenAll(Enumerable.Range(1, 4).Select(store => TestHost.StartAsync(
            Path.Combine(_folder, $"{store}"), [("Store", $"{store}"), .. settings])));
        Assert.Equal(6, await hosts[0].PostAsync(1));
        await ChangeAsync(() => hosts[0].Counter.AddMemberAsync(store: 2));
        await ChangeAsync(() => hosts[0].Counter.AddMemberAsync(store: 3));
        Assert.Equal(7, await hosts[1].PostAsync(1));
        Assert.Equal(8, await hosts[2].PostAsync(1));

        await hosts[0].Counter.TransferLeadershipAsync(store: 2);
        await ChangeAsync(() => hosts[1].Counter.ReplaceMemberAsync(store: 1, next: 4));
        await ChangeAsync(() => hosts[1].Counter.RemoveMemberAsync(store: 3));
        Assert.Equal(9, await hosts[3].PostAsync(1));
        var members = hosts[1].Counter.Raft.Status.Configuration.Members.ToArray();
        Assert.Equal([2, 4], members.Select(member => member.Store.Value));
        var refusal = await Assert.ThrowsAsync<RaftException>(() => hosts[1].Counter.TransferLeadershipAsync(store: 1));
        Assert.Contains("Store 1 cannot lead group 1", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("not a member", refusal.Message, StringComparison.Ordinal);
        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
    }

    /// <summary>As founders, the four new stores would create an empty group while the first store is down.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Only_a_store_without_data_needs_Founders()
    {
        var settings = FreePorts.Take(5);
        await using (var alone = await TestHost.StartAsync(Path.Combine(_folder, "1"), settings[0]))
        {
            Assert.Equal(5, await alone.PostAsync(5));
        }

        var failure = await Assert.ThrowsAsync<ArgumentException>(
            () => TestHost.StartAsync(Path.Combine(_folder, "2"), [("Store", "2"), .. settings]));
        Assert.StartsWith("Founders is \"\"", failure.Message);

        await using var first = await TestHost.StartAsync(Path.Combine(_folder, "1"), settings);
        Assert.Equal(6, await first.PostAsync(1));
    }

    /// <summary>Settings stay as they are when founders leave, and other stores do not need all of them.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Founders_matter_only_for_the_first_start()
    {
        var own = FreePorts.Take(1)[0];
        var failure = await Assert.ThrowsAsync<ArgumentException>(
            () => TestHost.StartAsync(_folder, own, ("Founders", "1, 9")));
        Assert.Contains("Founders is \"9\"", failure.Message);
        Assert.Contains("Stores (1)", failure.Message);
        await using (var first = await TestHost.StartAsync(_folder, own, ("Founders", "1")))
        {
            Assert.Equal(1, await first.PostAsync(1));
        }

        await using var later = await TestHost.StartAsync(_folder, own, ("Founders", "1, 9"));
        Assert.Equal(2, await later.PostAsync(1));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_that_is_no_member_is_degraded_and_says_why()
    {
        await using var host = await TestHost.StartAsync(_folder, FreePorts.Take(1)[0], ("Founders", "9"));
        var health = await host.CheckAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("not a member of group 1", health.Description, StringComparison.Ordinal);
        Assert.Equal(true, health.Data["unready"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Level", "Slow")]
    public async Task A_store_that_was_removed_or_lost_its_disk_is_unready(bool isLost)
    {
        var settings = FreePorts.TakeFounders(3);
        var hosts = await Task.WhenAll(Enumerable.Range(1, 3).Select(store => TestHost.StartAsync(
            Path.Combine(_folder, $"{store}"),
            [("Store", $"{store}"), ("RequestTimeout", store == 3 ? "200ms" : "1m"), .. settings])));
        Assert.Equal(1, await hosts[0].PostAsync(1));
        if (isLost)
        {
            await hosts[2].DisposeAsync();
            hosts[2] = await TestHost.StartAsync(Path.Combine(_folder, "empty"), [("Store", "3"), .. settings]);
        }
        else
        {
            await ChangeAsync(() => hosts[0].Counter.RemoveMemberAsync(store: 3));
        }

        // A removed store learns it from the others, and refuses requests then.
        var health = await hosts[2].CheckAsync();
        while (health.Data.Count == 0)
        {
            await Record.ExceptionAsync(async () => await hosts[2].Counter.ProposeAsync(new Counter.Add(1)));
            health = await hosts[2].CheckAsync();
        }

        Assert.Equal((HealthStatus.Degraded, true), (health.Status, health.Data["unready"]));
        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_group_that_was_not_added_is_named()
    {
        await using var host = await TestHost.StartAsync(_folder);
        var failure = Assert.Throws<InvalidOperationException>(
            () => host.App.Services.GetRequiredService<Group<Missing>>());
        Assert.Contains("of type Missing", failure.Message);
        Assert.Contains("AddGroup", failure.Message);
        var services = host.App.Services.GetRequiredService<IServiceProviderIsService>();
        Assert.True(services.IsService(typeof(Group<Missing>)));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_corrected_address_takes_effect_without_a_restart()
    {
        var (first, second, wrong) = FreePorts.Take(3) is [var a, var b, var c] ? (a, b, c.Value) : default;
        await using var one = await TestHost.StartAsync(
            Path.Combine(_folder, "1"), ("Store", "1"), first, ("Stores:2", wrong), ("Founders", "1, 2"));
        // The second store does not know where the first one is, either.
        await using var two = await TestHost.StartAsync(
            Path.Combine(_folder, "2"), ("Store", "2"), ("Stores:1", wrong), second, ("Founders", "1, 2"));
        one.App.Configuration["Sampan:Stores:2"] = "no address";
        ((IConfigurationRoot)one.App.Configuration).Reload();
        one.App.Configuration["Sampan:Stores:2"] = second.Value;
        ((IConfigurationRoot)one.App.Configuration).Reload();
        Assert.Equal(1, await one.PostAsync(1));
    }

    private sealed class Missing;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // On a busy machine, an election can interrupt a change. The retry is refused if the first attempt was committed.
    private static async Task ChangeAsync(Func<Task> change)
    {
        var mayBeDone = false;
        while (true)
        {
            try
            {
                await change();
                return;
            }
            catch (RaftException failure) when (failure.IsRetryable || failure.Outcome == RequestOutcome.Unknown)
            {
                mayBeDone |= !failure.IsRetryable;
            }
            catch (RaftException failure) when (mayBeDone && failure.Code == RaftErrorCode.InvalidChange)
            {
                return;
            }
        }
    }
}
