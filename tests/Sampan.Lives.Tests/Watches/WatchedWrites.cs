using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Placement;
using Sampan.Placement.Commands;

namespace Sampan.Lives.Tests.Watches;

/// <summary>
/// Watchers on the stores 1 and 2 follow a writer, while regions split, merge and move, and other stores fail. After
/// each event, every watcher must reach the last values.
/// </summary>
internal sealed class WatchedWrites(World world, KeyValueCluster cluster)
{
    private readonly string[] _keys = [.. "abcdefghijklmnop".Select(letter => $"k/{letter}")];
    private readonly RegionChanges _regions = new(world, cluster);
    private readonly KeyHistory _history = new();
    private readonly List<Watcher> _watchers = [];
    private int _writes;

    public static void Run(World world) =>
        KeyValueCluster.Run(world, stores: 5, cluster => new WatchedWrites(world, cluster).RunAsync());

    private async Task RunAsync()
    {
        await cluster.Placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
        await cluster.WaitAsync(state => state.Stores.Count == 5 && state.Regions.Count > 0);
        StartWatchers(store: 1, pauseSeconds: 0);
        StartWatchers(store: 2, pauseSeconds: 3);
        Func<Task>[] events =
            [SplitAsync, MoveAsync, KillAsync, _regions.MergeAsync, CutOffAsync, MoveAsync, SplitAsync];
        foreach (var begin in world.Shuffle(events).Prepend(SplitAsync))
        {
            var running = begin();
            do
            {
                await WriteAsync();
                await PauseAsync(0.3);
            }
            while (!running.IsCompleted);
            await running;
            await world.UntilAsync(() => Task.FromResult(_watchers.TrueForAll(watcher => watcher.Outdated is [])));
        }
    }

    private void StartWatchers(ulong store, double pauseSeconds)
    {
        var keys = cluster[store].KeyValues();
        _watchers.Add(new Watcher(keys, _history, _keys, () => PauseAsync(pauseSeconds)));
        world.Observe(_watchers[^1].WatchPrefixAsync("k/"));
        foreach (var key in world.Shuffle(_keys).Take(2))
        {
            _watchers.Add(new Watcher(keys, _history, [key], () => PauseAsync(pauseSeconds)));
            world.Observe(_watchers[^1].WatchKeyAsync());
        }
    }

    private Task PauseAsync(double seconds) =>
        seconds == 0 ? Task.CompletedTask : world.PassAsync(world.UpTo(seconds));

    private async Task WriteAsync()
    {
        var store = cluster[1].KeyValues();
        var value = $"{++_writes}";
        var keys = world.Shuffle(_keys)[..3];
        switch (world.Random.NextBelow(6))
        {
            case 0:
                Array.ForEach(keys, key => _history.Add(key, value));
                await store.WriteAsync([.. keys.Select(key => KeyWrite.Put(key, value))]);
                break;
            case 1:
                var refused = await store.WriteAsync(
                    [.. keys.Select(key => KeyWrite.Put(key, "undone")), KeyWrite.Put("z", "").IfValue("never")]);
                Assert.False(refused.Succeeded);
                break;
            case 2:
                _history.Add(keys[0], value);
                _history.Add(keys[0], value: null);
                await store.PutAsync(keys[0], value, TimeSpan.FromSeconds(1));
                break;
            case 3:
                var first = world.Random.NextBelow(_keys.Length - 3);
                Array.ForEach(_keys[first..(first + 3)], key => _history.Add(key, value: null));
                await store.DeleteRangeAsync(_keys[first], _keys[first + 3]);
                break;
            default:
                _history.Add(keys[0], value);
                await store.PutAsync(keys[0], value);
                break;
        }
    }

    private Task SplitAsync() => _regions.SplitAsync(_keys);

    private Task MoveAsync() => _regions.MoveAsync(stores: 5);

    // Every region has a voter on a store without watchers.
    private async Task<ulong> ChooseLeaderAsync()
    {
        var region = world.Choose(await _regions.ReadAsync());
        var victim = world.Choose(region.Voters.Where(voter => voter > 2));
        await cluster.LeadAsync(victim, RegionNumber.ToGroup(region.Region));
        await PauseAsync(2);
        return victim;
    }

    private async Task KillAsync()
    {
        var victim = await ChooseLeaderAsync();
        cluster.Kill(victim);
        await PauseAsync(5);
        await cluster.StartAsync(victim);
    }

    private async Task CutOffAsync()
    {
        world.CutOff([cluster.ComputerOf(await ChooseLeaderAsync())]);
        await world.PassAsync(TimeSpan.FromSeconds(5));
        world.Heal();
    }
}
