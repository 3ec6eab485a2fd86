using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: a program without a store uses the groups of stores.</summary>
public sealed class ClientTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-client-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_client_proposes_and_reads()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = host.Connect();
        var counter = client.Group(1, Counter.NewCommands());
        Assert.Equal(5, await counter.ProposeAsync(new Counter.Add(5)));
        Assert.Equal(7, await counter.ProposeAsync(new Counter.Add(2)));
        Assert.Equal(7, await counter.ReadAsync(new Counter.Total()));
        var refusal = await Assert.ThrowsAsync<CommandException>(
            async () => await counter.ProposeAsync(new Counter.Add(-1)));
        Assert.Equal("only positive numbers", refusal.Message);
    }

    [Fact]
    public async Task A_client_needs_only_an_address()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var patient = host.Connect();
        await patient.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(5));
        await using var created = new SampanClient(host.Address);
        await using var provider = new ServiceCollection().AddSampanClient(host.Address).BuildServiceProvider();

        Assert.Equal(5, await ReadTotalAsync(created));
        Assert.Equal(5, await ReadTotalAsync(provider.GetRequiredService<SampanClient>()));
    }

    [Fact]
    public async Task A_client_comes_from_dependency_injection()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        var handler = new LossyHandler();
        var services = new ServiceCollection();
        services.AddSampanClient(
            options =>
            {
                options.Addresses.Add(host.Address);
                options.RequestTimeout = TimeSpan.FromMinutes(1);
            },
            grpc => grpc.ConfigurePrimaryHttpMessageHandler(() => handler));
        await using var provider = services.BuildServiceProvider();
        var counter = provider.GetRequiredService<SampanClient>().Group(2, Counter.NewCommands());
        Assert.Equal(5, await counter.ProposeAsync(new Counter.Add(5)));
        Assert.True(handler.Lost > 0);
    }

    [Fact]
    public async Task A_client_from_dependency_injection_does_not_log_its_calls()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        using var lines = new LogLines();
        var services = new ServiceCollection().AddLogging(logging => logging.AddProvider(lines));
        services.AddSampanClient(
            options => (options.Addresses, options.RequestTimeout) = ([host.Address], StoreHost.RequestTimeout));
        await using var provider = services.BuildServiceProvider();
        var counter = provider.GetRequiredService<SampanClient>().Group(2, Counter.NewCommands());
        Assert.Equal(5, await counter.ProposeAsync(new Counter.Add(5)));
        Assert.DoesNotContain(lines.All, line => line.Contains("HTTP request", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_client_refuses_a_command_whose_JSON_loses_something()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = host.Connect();
        var counter = client.Group(2, Counter.NewCommands().Command<Pile>("pile"));

        // The store does not know the command, so only the client can have found the loss.
        var refusal = await Assert.ThrowsAsync<CommandException>(() => counter.ProposeAsync(new Pile([])).AsTask());
        Assert.Contains("Pile loses the order", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_command_takes_effect_once_although_answers_are_lost()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        using var handler = new LossyHandler();
        await using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = { host.Address },
            RequestTimeout = TimeSpan.FromMinutes(1),
            Channel = channel => channel.HttpHandler = handler,
        });
        var counter = client.Group(1, Counter.NewCommands());
        var sums = await Task.WhenAll(
            Enumerable.Range(0, 30).Select(_ => counter.ProposeAsync(new Counter.Add(1)).AsTask()));
        Assert.Equal(Enumerable.Range(1, 30).Select(sum => (long)sum), sums.Order());
        Assert.Equal(30, await counter.ReadAsync(new Counter.Total()));
        Assert.InRange(handler.Lost, 4, int.MaxValue);
    }

    [Fact]
    public async Task A_client_continues_with_another_store()
    {
        var hosts = await StoreHost.StartAsync(_folder, count: 3, founders: 3);
        try
        {
            await using var client = NewClient(hosts);
            var counter = client.Group(1, Counter.NewCommands());
            await counter.ProposeAsync(new Counter.Add(1));

            // From the second request on, the client uses the leader.
            await counter.ProposeAsync(new Counter.Add(1));
            await hosts[LeaderOf(await counter.ReadStatusAsync()) - 1].DisposeAsync();
            Assert.Equal(3, await counter.ProposeAsync(new Counter.Add(1)));
            Assert.Equal(3, await counter.ReadAsync(new Counter.Total()));
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public async Task A_client_manages_members()
    {
        var hosts = await StoreHost.StartAsync(_folder, count: 3, founders: 1);
        try
        {
            await using var client = NewClient(hosts);
            var group = client.Group(1);
            await client.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(1));
            await group.ChangeMembershipAsync(MembershipChange.AddVoter(new StoreId(2)));
            await group.ChangeMembershipAsync(MembershipChange.AddLearner(new StoreId(3)));
            Assert.Equal("voters 1 2, learners 3", Describe(await group.ReadStatusAsync()));

            // A client that knows only a follower can do the same.
            await using var other = NewClient([hosts[2]]);
            await other.Group(1).ChangeMembershipAsync(MembershipChange.Promote(new StoreId(3)));
            await other.Group(1).TransferLeadershipAsync(new StoreId(2));
            await group.ChangeMembershipAsync(MembershipChange.Remove(new StoreId(1)));

            // On a busy computer, store 3 can have been elected in the meantime.
            GroupStatus status;
            do
            {
                status = await group.ReadStatusAsync();
            }
            while (LeaderOf(status) == 0);
            Assert.Equal("voters 2 3, learners ", Describe(status));

            var failure = await Assert.ThrowsAsync<RaftException>(
                () => group.TransferLeadershipAsync(new StoreId(1)));
            Assert.Equal(
                (RaftErrorCode.BadTarget, "Store 1 is not a member of the group."), (failure.Code, failure.Message));
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }
    }

    private static SampanClient NewClient(StoreHost[] hosts) => new(new SampanClientOptions
    {
        Addresses = [.. hosts.Select(host => host.Address)],
        RequestTimeout = TimeSpan.FromMinutes(1),
    });

    private static async Task<long> ReadTotalAsync(SampanClient client)
    {
        var counter = client.Group(1, Counter.NewCommands());
        for (var left = 20; ; left--)
        {
            try
            {
                return await counter.ReadAsync(new Counter.Total());
            }
            catch (RaftException failure) when (failure.Code == RaftErrorCode.TimedOut && left > 0)
            {
                // A busy computer can exceed the default limit.
            }
        }
    }

    private static int LeaderOf(GroupStatus status) =>
        status.Configuration.TryGetMember(status.Leader, out var leader) ? (int)leader.Store.Value : 0;

    private static string Describe(GroupStatus status)
    {
        var members = status.Configuration.Members.ToArray();
        var voters = members.Where(member => status.Configuration.IsVoter(member.Replica)).Select(StoreOf);
        var learners = members.Where(member => status.Configuration.IsLearner(member.Replica)).Select(StoreOf);
        return $"voters {string.Join(' ', voters)}, learners {string.Join(' ', learners)}";

        static StoreId StoreOf(Member member) => member.Store;
    }

    private sealed record Pile(Stack<int> Coins) : ICommand<Counter, int>
    {
        public int Apply(Counter state, CommandContext context) => Coins.Count;
    }
}
