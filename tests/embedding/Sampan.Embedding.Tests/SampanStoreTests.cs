using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: a program gets a durable replicated state from a few lines, and clear errors.</summary>
[Trait("Level", "Slow")]
public sealed class SampanStoreTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-embedding-").FullName;

    [Fact]
    public async Task The_state_is_there_after_a_restart()
    {
        for (var run = 1; run <= 3; run++)
        {
            await using var store = await StartAsync();
            Assert.Equal(run * 5, await store.Group<Counter>().ProposeAsync(new Counter.Add(5)));
            Assert.Equal(run * 5, await store.Group<Counter>().ReadAsync(state => state.Sum));
        }
    }

    /// <summary>`dotnet publish` copies only the JSON files of a data folder in the project.</summary>
    [Fact]
    public async Task A_copied_part_of_a_data_directory_is_explained()
    {
        await (await StartAsync()).DisposeAsync();
        Directory.Delete(Path.Combine(Options().DataPath, "log"), recursive: true);
        var failure = await Assert.ThrowsAsync<SampanException>(StartAsync);
        Assert.Contains("`dotnet publish`", failure.Message);
        Assert.Contains("(ReplaceMemberAsync)", failure.Message);
    }

    [Fact]
    public async Task A_read_that_shares_the_state_fails()
    {
        await using var store = await StartAsync();
        var counter = store.Group<Counter>();
        Assert.Contains("Return a value or a copy", await MessageOfAsync(state => state));
        Assert.Contains(
            "Call ToArray() on the query", await MessageOfAsync(state => state.Numbers.Where(one => one > 0)));
        await counter.ProposeAsync(new Counter.Add(1));
        const string Copy = "a collection of the state Counter, which changes while the caller uses it. Return a copy";
        Assert.Contains(Copy, await MessageOfAsync(state => state.Numbers));
        Assert.Contains(Copy, await MessageOfAsync<IReadOnlyList<long>>(state => state.Numbers));
        Assert.Contains(Copy, await MessageOfAsync(_ => new Dictionary<int, int>().Values));
        Assert.Contains(Copy, await MessageOfAsync(_ => new SortedDictionary<int, int>().Keys));
        Assert.Contains(Copy, await MessageOfAsync(_ => new SortedSet<int>().GetViewBetween(1, 2)));
        Assert.Equal(1, Assert.Single(await counter.ReadAsync(state => state.Numbers.ToArray())));
        await Assert.ThrowsAsync<KeyNotFoundException>(
            async () => await counter.ReadAsync<int>(_ => throw new KeyNotFoundException()));

        async Task<string> MessageOfAsync<T>(Func<Counter, T> read) =>
            (await Assert.ThrowsAsync<InvalidOperationException>(async () => await counter.ReadAsync(read))).Message;
    }

    [Fact]
    public async Task Leader_work_runs_once_per_term_and_ends_with_it()
    {
        await using var store = await StartAsync();
        var counter = store.Group<Counter>();
        using var stopping = new CancellationTokenSource();
        var terms = new List<ulong>();
        await counter.LeadAsync(
            async term =>
            {
                terms.Add(term.Token);
                await counter.ProposeAsync(new Counter.Add(1), term);
                var older = new LeaderTerm(term.Token - 1, CancellationToken.None);
                var failure = await Assert.ThrowsAsync<RaftException>(
                    async () => await counter.ProposeAsync(new Counter.Add(1), older));
                Assert.Equal(RequestOutcome.NotApplied, failure.Outcome);
                await stopping.CancelAsync();
                Assert.True(term.Ended.IsCancellationRequested);
            },
            stopping.Token);
        Assert.Single(terms);
        Assert.Equal(1, await counter.ReadAsync(state => state.Sum));
    }

    [Fact]
    public async Task An_exception_of_leader_work_reaches_the_caller()
    {
        await using var store = await StartAsync();
        await Assert.ThrowsAsync<DivideByZeroException>(() => store.Group<Counter>().LeadAsync(
            _ => throw new DivideByZeroException(), CancellationToken.None));
    }

    [Fact]
    public async Task The_status_is_reported_until_the_store_stops()
    {
        var store = await StartAsync();
        var led = new TaskCompletionSource();
        var watching = WatchAsync();
        await led.Task;
        await store.DisposeAsync();
        await watching;

        async Task WatchAsync()
        {
            await foreach (var status in store.Group<Counter>().WatchAsync())
            {
                if (status.IsLeader)
                {
                    led.TrySetResult();
                }
            }
        }
    }

    [Fact]
    public async Task Groups_are_created_at_run_time()
    {
        await using (var store = await SampanStore.StartAsync(
            Options(), groups => groups.AddGroups<Counter>(100, 199).Command<Counter.Add>("add")))
        {
            var tenants = store.Groups<Counter>();
            Assert.Null(tenants.Find(100));
            await (await tenants.CreateAsync(100, [1])).ProposeAsync(new Counter.Add(1));
            await (await tenants.CreateAsync(101, [1])).ProposeAsync(new Counter.Add(2));
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => tenants.CreateAsync(200, [1]));
        }

        await using var again = await SampanStore.StartAsync(
            Options(), groups => groups.AddGroups<Counter>(100, 199).Command<Counter.Add>("add"));
        Assert.Equal([100, 101], again.Groups<Counter>().List());
        Assert.Equal(2, await again.Groups<Counter>().Find(101)!.ReadAsync(state => state.Sum));
    }

    [Fact]
    public async Task The_description_names_stores()
    {
        await using var store = await StartAsync();
        await store.Group<Counter>().ProposeAsync(new Counter.Add(1));

        // If the sync of its vote outlasts the election timeout, even the only voter needs a further term.
        var term = store.Group<Counter>().Raft.Status.Term;
        Assert.Contains($"group 1: leader, store 1 leads in term {term}, voters: store 1, applied ", store.Describe());
    }

    [Fact]
    public async Task A_missing_group_is_named()
    {
        await using var store = await StartAsync();
        var failure = Assert.Throws<InvalidOperationException>(store.Group<SampanStoreTests.Other>);
        Assert.Contains("of type Other", failure.Message);
        Assert.Contains(
            "Group 7 has no state of type Counter",
            Assert.Throws<InvalidOperationException>(() => store.Group<Counter>(7)).Message);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The package with regions uses this.</summary>
    [Fact]
    public async Task Groups_of_another_package_have_a_job_that_ends_before_the_store()
    {
        var events = new List<string>();
        var hasBegun = new TaskCompletionSource();
        var store = await SampanStore.StartAsync(Options(), groups =>
        {
            var commands = new CommandSet<Counter>().Command<Counter.Add>("add");
            groups.Add(new TypedRange<Counter>(10, 20, commands, isDynamic: false) { Shared = new Disposed(events) });
            groups.AddJobs(host => [new("create a group", async stopping =>
            {
                await host.Groups.CreateAsync(new GroupId(11), StoreHost.VotersOn([1]), stopping);
                hasBegun.SetResult();
                var isStopping = new TaskCompletionSource();
                await using var registration = stopping.Register(isStopping.SetResult);
                await isStopping.Task;
                events.Add(host.Groups.TryGet(new GroupId(11), out var group) ? $"{group.Status.Failure}ends" : "late");
            })]);
        });
        await hasBegun.Task;
        Assert.Equal(5, await store.Group<Counter>(10).ProposeAsync(new Counter.Add(5)));
        Assert.Equal(7, await store.Group<Counter>(11).ProposeAsync(new Counter.Add(7)));
        await store.DisposeAsync();
        Assert.Equal(["ends", "disposed"], events);
    }

    private SampanOptions Options() => new()
    {
        DataPath = Path.Combine(_folder, "parent", "data"),
        ElectionTimeout = TimeSpan.FromMilliseconds(200),
        RequestTimeout = TimeSpan.FromMinutes(1),
    };

    private Task<SampanStore> StartAsync() =>
        SampanStore.StartAsync(Options(), groups => groups.AddGroup<Counter>(1).Command<Counter.Add>("add"));

    private sealed class Other;

    private sealed class Disposed(List<string> events) : IDisposable
    {
        public void Dispose() => events.Add("disposed");
    }
}
