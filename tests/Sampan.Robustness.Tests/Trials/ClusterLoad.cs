using Sampan.Robustness.Tests.Queues;
using Sampan.Robustness.Tests.Regions;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Trials;

/// <summary>
/// Clients of all parts at once: etcd keys, the key-value store with splits and merges, the queue, sagas and backups.
/// Each workload records its answers and has its own checker. The members need <see cref="QueueClients.FlagsOf"/>.
/// </summary>
internal sealed class ClusterLoad : IAsyncDisposable
{
    /// <summary>The time between two requests of a client, which leaves CPU time for all parts.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly MemberCluster _cluster;
    private readonly Writers _etcd;
    private readonly RegionWriters _keys;
    private readonly RegionChanges _regions;
    private readonly QueueClients _queue;
    private readonly SagaClients _sagas;
    private readonly BackupMarks _marks;
    private readonly BackupSaver _backups;
    private readonly (Parts Part, string Name, Func<int> Count, int Step)[] _counters;
    private readonly CancellationTokenSource _end = new();
    private Task[] _running = [];

    /// <summary>Creates the clients.</summary>
    public ClusterLoad(MemberCluster cluster, ulong seed)
    {
        _cluster = cluster;
        _etcd = new Writers(cluster, seed) { SharesCluster = true };
        _keys = new RegionWriters(cluster, seed) { Pause = Pause };
        _regions = new RegionChanges(cluster, _keys, seed);
        _queue = new QueueClients(cluster, seed);
        _sagas = new SagaClients(cluster);
        _marks = new BackupMarks(cluster, _keys.Client);
        _backups = new BackupSaver(cluster, _marks);

        // Each step is larger than the number of requests in progress, whose answers may be from before a fault.
        _counters =
        [
            (Parts.EtcdKeys, "etcd puts", () => _etcd.Acknowledged.Count, 30),
            (Parts.KeyValues, "key-value writes", () => _keys.Acknowledged, 20),
            (Parts.Queue, "messages", () => _queue.History.Acknowledged, 100),
            (Parts.Queue, "commits", () => _queue.History.Commits, 5),
            (Parts.Sagas, "sagas", () => _sagas.Ended, 4),
            (Parts.Backups, "marks", () => _marks.Number, 2),
            (Parts.Backups, "backups", () => _backups.Saved, 2),
        ];
    }

    /// <summary>Starts the clients, and returns when all parts work.</summary>
    public async Task StartAsync()
    {
        await _cluster.ReadyAsync(0, 1, 2);
        await _keys.MoreAsync(1);
        var end = _end.Token;
        _queue.Send();
        _running =
        [
            _etcd.RunAsync(end), _regions.RunAsync(end), _sagas.RunAsync(end), _marks.RunAsync(Pause, end),
            _backups.RunAsync(end),
        ];
        await ProgressAsync(Parts.All);
    }

    /// <summary>Waits until each of these parts has acknowledged further requests.</summary>
    public async Task ProgressAsync(Parts parts)
    {
        var goals = _counters.Where(counter => parts.HasFlag(counter.Part))
            .Select(counter => (counter.Name, counter.Count, Goal: counter.Count() + counter.Step)).ToArray();
        foreach (var (name, count, goal) in goals)
        {
            await UntilAsync($"more {name} (last backup: {_backups.Said})", () => count() >= goal);
        }
    }

    /// <summary>Stops the clients, runs all checkers, and then restores the last backup on empty disks.</summary>
    public async Task CheckAsync()
    {
        await UntilAsync("a split and a merge", () => _regions is { Splits: > 0, Merges: > 0 });
        await _end.CancelAsync();
        await Task.WhenAll(_running);
        await _queue.CheckAsync();
        await QueueFiles.AreCopiedAsync(_cluster);
        QueueFiles.AssertNoDamage(_cluster);
        await _sagas.CheckAsync();
        await _keys.CheckAsync();
        await Checks.AllAsync(_cluster, _etcd);

        // A producer would create the topic again.
        await _queue.DisposeAsync();
        await _marks.RestoreAsync(_backups.Path);
        Assert.Contains(QueueClients.Topic, (await _cluster.RunAsync("topics")).Said, StringComparison.Ordinal);
    }

    /// <summary>Returns the numbers of acknowledged requests.</summary>
    public override string ToString() => string.Join(", ", _counters.Select(one => $"{one.Count()} {one.Name}"))
        + $", {_regions.Splits} splits, {_regions.Merges} merges";

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _queue.DisposeAsync();
        _sagas.Dispose();
        _keys.Dispose();
        _end.Dispose();
        File.Delete(_backups.Path);
    }

    // Fails as soon as a member has crashed or a client has failed.
    private async Task UntilAsync(string what, Func<bool> condition)
    {
        Task? failed = null;
        await _queue.UntilAsync(what, () =>
        {
            _cluster.AssertNoCrash();
            return (failed = Array.Find(_running, task => task.IsFaulted)) is not null || condition();
        });
        await (failed ?? Task.CompletedTask);
    }
}
