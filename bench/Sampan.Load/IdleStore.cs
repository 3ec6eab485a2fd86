using System.Globalization;
using Sampan.Io;
using Sampan.Model;

namespace Sampan.Load;

/// <summary>
/// One of the processes of <see cref="Idle"/>: an embedded store with many groups. It executes the lines of its
/// standard input, and answers each with one line.
/// </summary>
internal sealed class IdleStore
{
    private const int CreatesAtOnce = 1000;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(10);

    private readonly BootTimeProvider _time = new();
    private readonly ulong _id;
    private readonly string[] _addresses;
    private readonly string _dataPath;
    private readonly int _groups;

    /// <summary>A store of three, with the addresses of all.</summary>
    public IdleStore(ulong id, string[] addresses, string dataPath, int groups)
    {
        _id = id;
        _addresses = addresses;
        _dataPath = dataPath;
        _groups = groups;
    }

    /// <summary>Runs until the input ends.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var options = new SampanOptions
        {
            Store = _id,
            Stores = _addresses.Select((address, i) => (Id: (ulong)i + 1, Address: address))
                .ToDictionary(store => store.Id, store => store.Address),
            Founders = [.. _addresses.Select((_, i) => (ulong)i + 1)],
            DataPath = _dataPath,
            GroupsMax = Math.Max(_groups, 1400),
        };
        await using var store = await SampanStore.StartAsync(
            options,
            groups => groups.AddGroups<Counter>(1, (ulong)_groups).Command<Counter.Add>("add"),
            cancellation: cancellation);
        while (await Console.In.ReadLineAsync(cancellation) is { } line)
        {
            var words = line.Split(' ');
            var number = words.Length > 1 ? int.Parse(words[1], CultureInfo.InvariantCulture) : 0;
            var answer = words[0] switch
            {
                "create" => await CreateAsync(store, cancellation),
                "led" => await WaitForLeadersAsync(store, new ReplicaId((ulong)number), cancellation),
                "memory" => CountMemory(),
                "load" => await LoadAsync(store, number, words[2], words[3]),
                _ => throw new InvalidOperationException($"unknown request: {line}"),
            };
            await Console.Out.WriteLineAsync(answer.ToString(CultureInfo.InvariantCulture), cancellation);
        }
    }

    // The bytes that live objects need.
    private static long CountMemory()
    {
        GC.Collect();
        return GC.GetTotalMemory(forceFullCollection: false);
    }

    private async Task<long> CreateAsync(SampanStore store, CancellationToken cancellation)
    {
        var groups = store.Groups<Counter>();
        foreach (var some in Enumerable.Range(1, _groups).Chunk(CreatesAtOnce))
        {
            await Task.WhenAll(some.Select(group => groups.CreateAsync((ulong)group, [1, 2, 3], cancellation)));
        }

        return _groups;
    }

    // Waits until all groups have a leader that is not the lost one.
    private async Task<long> WaitForLeadersAsync(SampanStore store, ReplicaId lost, CancellationToken cancellation)
    {
        for (var group = 1; group <= _groups;)
        {
            var leader = store.Raft.TryGet(new GroupId((ulong)group), out var found)
                ? found.Status.Leader
                : ReplicaId.None;
            if (leader == ReplicaId.None || leader == lost)
            {
                await Task.Delay(_interval, _time, cancellation);
            }
            else
            {
                group++;
            }
        }

        return _groups;
    }

    // Proposes with a number of callers for some seconds, each to one random group after the other.
    private async Task<long> LoadAsync(SampanStore store, int groups, string callers, string seconds)
    {
        var begun = _time.GetTimestamp();
        var length = TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture));
        var count = 0L;
        var states = Enumerable.Range(1, groups).Select(group => store.Group<Counter>((ulong)group)).ToArray();
        await Task.WhenAll(Enumerable.Range(0, int.Parse(callers, CultureInfo.InvariantCulture)).Select(async caller =>
        {
            await Task.Yield();
            for (var i = caller * 31; _time.GetElapsedTime(begun) < length; i += 7)
            {
                await states[i % groups].ProposeAsync(new Counter.Add(1));
                Interlocked.Increment(ref count);
            }
        }));
        return count;
    }

    private sealed class Counter
    {
        public long Sum { get; set; }

        public sealed record Add(long Number) : ICommand<Counter, long>
        {
            public long Apply(Counter state, CommandContext context) => state.Sum += Number;
        }
    }
}
