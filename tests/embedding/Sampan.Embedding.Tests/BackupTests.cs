using Sampan.Backups;
using Sampan.Hosting.Tests;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: a group survives the loss of all its stores, if there is a backup.</summary>
[Trait("Level", "Slow")]
public sealed class BackupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-backup-").FullName;
    private readonly Dictionary<ulong, string> _addresses = FreePorts.Take(3)
        .Select((setting, index) => (Store: (ulong)index + 1, setting.Value))
        .ToDictionary(one => one.Store, one => one.Value ?? string.Empty);

    [Fact]
    public async Task A_restored_cluster_continues_with_the_state_and_higher_terms()
    {
        var (first, second) = (PathOf("first"), PathOf("second"));
        var old = await StartAllAsync("old", "sampan");
        for (var number = 1; number <= 3; number++)
        {
            await old[0].Group<Counter>(1).ProposeAsync(new Counter.Add(number));
        }

        await old[0].Group<Counter>(2).ProposeAsync(new Counter.Add(7));
        await old[1].Group<Counter>(1).ReadAsync(state => state.Sum);
        var former = old[0].Group<Counter>(1).Raft.Status;
        // A local copy needs no majority.
        await old[0].DisposeAsync();
        await old[2].DisposeAsync();
        await old[1].Group<Counter>(1).SaveAsync(first, ReadConsistency.Local);
        await old[1].SaveAsync(2, second, ReadConsistency.Local);
        await old[1].DisposeAsync();

        var restored = _addresses.Keys.Select(store => Restore(store, "new", first, second)).ToArray();
        var cluster = Assert.Single(restored.Select(one => one.Cluster).Distinct());
        Assert.StartsWith("sampan-restored-", cluster, StringComparison.Ordinal);
        Assert.Equal([2, 3], restored[0].Others);

        var stores = await StartAllAsync("new", cluster);
        var counter = stores[2].Group<Counter>(1);
        Assert.Equal(10, await counter.ProposeAsync(new Counter.Add(4)));
        var numbers = await stores[0].Group<Counter>(1).ReadAsync(state => string.Join(' ', state.Numbers));
        Assert.Equal("1 2 3 4", numbers);
        Assert.Equal(7, await stores[0].Group<Counter>(2).ReadAsync(state => state.Sum));
        Assert.InRange(counter.Raft.Status.Term, Model.ClockNumbers.TermMin, 1UL << 53);
        Assert.InRange(counter.Raft.Status.CommitIndex, former.CommitIndex + StoreRestore.DefaultRaise, ulong.MaxValue);
        await StopAsync(stores);
    }

    /// <summary>Under any other name it would be another cluster, and without data an empty one.</summary>
    [Fact]
    public async Task A_start_that_would_begin_another_cluster_is_refused()
    {
        var path = await SaveOneAsync();
        var restored = Restore(1, "new", path);
        var wrong = await Assert.ThrowsAsync<SampanException>(() => StartAsync(OptionsOf(1, "new", "sampan")));
        Assert.Contains("Cluster is \"sampan\"", wrong.Message, StringComparison.Ordinal);
        Assert.Contains($"\"{restored.Cluster}\"", wrong.Message, StringComparison.Ordinal);
        Assert.Contains($"{restored.Path}", wrong.Message, StringComparison.Ordinal);
        var empty = await Assert.ThrowsAsync<SampanException>(
            () => StartAsync(OptionsOf(2, "new", restored.Cluster)));
        Assert.Contains("so restore them here too", empty.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(PathOf("new-2")));
    }

    [Fact]
    public async Task A_forgotten_backup_is_refused_until_the_operator_accepts_it()
    {
        const string Mistake = "was restored without a backup of group 2";
        var restored = Restore(1, "new", await SaveOneAsync());
        var options = Alone("new-1") with { Cluster = restored.Cluster };
        var refusal = (await Assert.ThrowsAsync<SampanException>(() => StartAsync(options))).Message;
        Assert.Contains(Mistake, refusal);
        await Assert.ThrowsAsync<SampanException>(() => StartAsync(options with { AcceptChanges = "00000001" }));

        using var lines = new LogLines();
        var accepting = options with { AcceptChanges = refusal.Split("AcceptChanges to ")[1][..8] };
        await using (var store = await SampanStore.StartAsync(accepting, Declare, lines.Factory()))
        {
            Assert.Contains(Mistake, string.Concat(lines.All));
            Assert.Equal(2, await store.Group<Counter>(1).ProposeAsync(new Counter.Add(1)));
            Assert.Equal(1, await store.Group<Counter>(2).ProposeAsync(new Counter.Add(1)));
        }

        // A later version of the application can add a group.
        await using var later =
            await SampanStore.StartAsync(options, all => Declare(all.AddGroup<Counter>(3).Groups));
    }

    [Fact]
    public async Task Clusters_of_other_backups_have_other_names()
    {
        var path = await SaveOneAsync();
        var first = Restore(1, "a", path);
        Assert.Equal(first.Cluster, Restore(1, "b", path).Cluster);
        var again = new StoreRestore
        {
            Options = OptionsOf(1, "c", first.Cluster),
            Paths = [path],
            RaisedBy = 2 * StoreRestore.DefaultRaise,
        }.Run(new()).Cluster;
        var later = Restore(1, "d", await SaveOneAsync()).Cluster;
        Assert.Equal(3, new[] { first.Cluster, again, later }.Distinct(StringComparer.Ordinal).Count());
        Assert.All([again, later], name => Assert.Equal(first.Cluster.Length, name.Length));
    }

    [Fact]
    public async Task Backups_that_do_not_fit_change_nothing()
    {
        var path = await SaveOneAsync();
        var copy = PathOf("copy");
        File.Copy(path, copy);
        Assert.Contains(
            $"{path} and {copy} are both backups of group 1",
            Assert.Throws<SampanException>(() => Restore(1, "new", path, copy)).Message,
            StringComparison.Ordinal);
        Assert.Contains(
            "None of the backups contains a group of store 4. They contain groups of the stores 1",
            Assert.Throws<SampanException>(() => Restore(4, "new", path)).Message,
            StringComparison.Ordinal);
        File.WriteAllBytes(copy, File.ReadAllBytes(path)[..^1]);
        Assert.Contains(
            $"{copy} is no backup",
            Assert.Throws<StorageDamagedException>(() => Restore(1, "new", copy)).Message,
            StringComparison.Ordinal);
        Assert.False(Directory.Exists(PathOf("new-1")));
    }

    /// <summary>A frozen state takes memory, so a receiver that stops reading must not keep it.</summary>
    [Fact]
    public async Task A_receiver_that_takes_nothing_loses_its_backup()
    {
        await using var store = await StartAsync(Alone("one"));
        await store.Group<Counter>(1).ProposeAsync(new Counter.Add(1));
        var time = new ManualTime();
        var sender = new BackupSender(time);
        var group = store.Group<Counter>(1).Raft;
        Task[] stuck =
        [
            .. Enumerable.Range(0, 4).Select(_ => sender.SendAsync(
                group, _ => new TaskCompletionSource().Task, CancellationToken.None)),
        ];
        var refused = await Assert.ThrowsAsync<RaftException>(
            () => sender.SendAsync(group, _ => Task.CompletedTask, CancellationToken.None));
        Assert.Equal(RaftErrorCode.Busy, refused.Code);

        await time.AdvanceUntilAsync(Task.WhenAll(stuck), TimeSpan.FromMinutes(1));
        foreach (var backup in stuck)
        {
            Assert.Equal(RaftErrorCode.TimedOut, (await Assert.ThrowsAsync<RaftException>(() => backup)).Code);
        }

        // Files wait for each other.
        await Task.WhenAll(Enumerable.Range(0, 10).Select(file => store.SaveAsync(1, PathOf($"{file}"))));
        await sender.SendAsync(group, _ => Task.CompletedTask, CancellationToken.None);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Task<SampanStore> StartAsync(SampanOptions options) => SampanStore.StartAsync(options, Declare);

    private static void Declare(SampanGroups groups) => groups.AddGroup<Counter>(1).Command<Counter.Add>("add")
        .Groups.AddGroup<Counter>(2).Command<Counter.Add>("add");

    private static Task StopAsync(IEnumerable<SampanStore> stores) =>
        Task.WhenAll(stores.Select(store => store.DisposeAsync().AsTask()));

    private Task<SampanStore[]> StartAllAsync(string folder, string cluster) =>
        Task.WhenAll(_addresses.Keys.Select(
            store => StartAsync(OptionsOf(store, folder, cluster) with { Founders = [.. _addresses.Keys] })));

    private async Task<string> SaveOneAsync()
    {
        var path = PathOf(Guid.NewGuid().ToString("n"));
        await using var store = await StartAsync(Alone("one"));
        await store.Group<Counter>(1).ProposeAsync(new Counter.Add(1));
        await store.Group<Counter>(1).SaveAsync(path);
        return path;
    }

    private RestoredStore Restore(ulong store, string folder, params string[] paths) => new StoreRestore
    {
        Options = new SampanOptions { Store = store, DataPath = PathOf($"{folder}-{store}") },
        Paths = paths,
    }.Run(new());

    private SampanOptions Alone(string folder) => new()
    {
        DataPath = PathOf(folder),
        ElectionTimeout = TimeSpan.FromMilliseconds(200),
        RequestTimeout = TimeSpan.FromMinutes(1),
    };

    private SampanOptions OptionsOf(ulong store, string folder, string cluster) => new()
    {
        Cluster = cluster,
        Store = store,
        Stores = _addresses,
        DataPath = PathOf($"{folder}-{store}"),
        ElectionTimeout = TimeSpan.FromMilliseconds(500),
        RequestTimeout = TimeSpan.FromMinutes(1),
    };

    private string PathOf(string name) => Path.Combine(_folder, name);
}
