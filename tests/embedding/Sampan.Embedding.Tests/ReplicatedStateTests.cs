using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: the replicas of a state stay equal or report that they differ, and each can be watched.</summary>
[Trait("Level", "Slow")]
public sealed class ReplicatedStateTests : IAsyncLifetime, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-replicas-").FullName;
    private readonly Dictionary<ulong, SampanStore> _stores = [];
    private readonly LogLines _lines = new();
    private readonly Dictionary<ulong, string> _addresses = Ports.Take(3).Index()
        .ToDictionary(port => (ulong)port.Index + 1, port => $"127.0.0.1:{port.Item}");

    [Fact]
    public async Task Each_job_is_handed_out_once_across_a_restart()
    {
        await On(1).ProposeAsync(new Put("a b c"));
        List<string> taken = [await On(3).ProposeAsync(new Take())];
        await RestartAsync(3);
        await On(1).ProposeAsync(new Put("d"));
        foreach (var store in new ulong[] { 1, 3, 3 })
        {
            taken.Add(await On(store).ProposeAsync(new Take()));
        }

        Assert.Equal(["a", "d", "b", "c"], taken);
    }

    [Fact]
    public async Task A_replica_that_differs_from_the_majority_names_the_path_and_repairs_itself()
    {
        await On(3).ReadAsync(state => state.Waiting["x"] = 1);
        await On(1).ProposeAsync(new Put("a"));
        Assert.Contains("of store 1 and 2 at $.Waiting.", await _lines.WhenAsync("serves again"));
        Assert.Equal(["a"], await On(3).ReadAsync(state => state.Waiting.Keys.ToArray()));
        Assert.DoesNotContain(_stores[1].Guards.Problems, problem => problem.IsUnready);
    }

    [Fact]
    public async Task A_watch_on_each_replica_skips_to_the_newest_value_and_ends_with_its_store()
    {
        var watches = _stores.Keys.ToDictionary(
            store => store, store => On(store).WatchAsync(state => state.Waiting.Keys.ToArray()).GetAsyncEnumerator());
        Assert.Equal(["", "", ""], await NextAsync());
        var waiting = NextAsync();
        await On(1).ProposeAsync(new Put(string.Empty));
        await On(1).ProposeAsync(new Put("a"));
        Assert.Equal(["a", "a", "a"], await waiting);

        await On(1).ProposeAsync(new Put("b"));
        await On(1).ProposeAsync(new Put("c"));
        await Task.WhenAll(_stores.Keys.Select(store => On(store).ReadAsync(_ => 0).AsTask()));
        Assert.Equal(["abc", "abc", "abc"], await NextAsync());

        waiting = NextAsync();
        await DisposeAsync();
        Assert.Equal(["end", "end", "end"], await waiting);

        async Task<IEnumerable<string>> NextAsync() => await Task.WhenAll(watches.Values.Select(
            async watch => await watch.MoveNextAsync() ? string.Concat(watch.Current) : "end"));
    }

    [Fact]
    public async Task A_watch_skips_an_unchanged_dictionary_of_lists()
    {
        using var reads = new SemaphoreSlim(0);
        var values = On(1).WatchAsync(state =>
        {
            reads.Release();
            return new Dictionary<int, List<string>> { [1] = [.. state.Waiting.Keys] };
        }).Take(2).ToListAsync().AsTask();
        foreach (var names in new[] { string.Empty, "a" })
        {
            await reads.WaitAsync();
            await On(1).ProposeAsync(new Put(names));
        }

        Assert.Equal(["", "a"], (await values).Select(value => string.Concat(value[1])));
    }

    [Fact]
    public async Task A_watch_reports_a_mistake_its_cancellation_and_a_failed_group()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => On(1).WatchAsync(state => state.Waiting).FirstAsync().AsTask());
        using var stop = new CancellationTokenSource();
        var canceled = On(1).WatchAsync(_ => 0, stop.Token).CountAsync().AsTask();
        var failed = On(1).WatchAsync(_ => 0).CountAsync().AsTask();
        await On(1).ReadAsync(_ => 0);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);

        // The command fails only on this store, so the other stores still tell it that the command is committed.
        await On(1).ProposeAsync(new Put("a"));
        await On(1).ReadAsync(state => state.Waiting.Remove("a"));
        await Assert.ThrowsAsync<RaftException>(() => On(1).ProposeAsync(new Take()).AsTask());
        Assert.Equal(RaftErrorCode.Poisoned, (await Assert.ThrowsAsync<RaftException>(() => failed)).Code);
    }

    public async Task InitializeAsync()
    {
        foreach (var store in _addresses.Keys)
        {
            await RestartAsync(store);
        }
    }

    public async Task DisposeAsync()
    {
        foreach (var store in _stores.Values)
        {
            await store.StopAsync();
        }
    }

    public void Dispose()
    {
        _lines.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private Group<Jobs> On(ulong store) => _stores[store].Group<Jobs>();

    private async Task RestartAsync(ulong id)
    {
        await (_stores.GetValueOrDefault(id)?.StopAsync() ?? Task.CompletedTask);
        var options = new SampanOptions
        {
            Store = id,
            Stores = _addresses,
            Founders = [.. _addresses.Keys],
            DataPath = Path.Combine(_folder, "{Store}"),
            ElectionTimeout = TimeSpan.FromMilliseconds(500),
            RequestTimeout = TimeSpan.FromMinutes(2),
        };
        var groups = new SampanGroups().AddGroup<Jobs>(1).Command<Put>("put").Command<Take>("take").Groups;
        var store = _stores[id] = new(options, groups, new(), _lines.Factory());
        store.Open();
        await store.StartAsync(CancellationToken.None);
    }

    private sealed class Jobs
    {
        public Dictionary<string, int> Waiting { get; } = [];
    }

    private sealed record Put(string Names) : ICommand<Jobs, int>
    {
        public int Apply(Jobs state, CommandContext context) =>
            Names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Count(name => state.Waiting.TryAdd(name, 1));
    }

    private sealed record Take : ICommand<Jobs, string>
    {
        public string Apply(Jobs state, CommandContext context)
        {
            var name = state.Waiting.First().Key;
            state.Waiting.Remove(name);
            return name;
        }
    }
}
