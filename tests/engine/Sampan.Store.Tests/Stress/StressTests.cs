using System.Globalization;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;
using Xunit.Abstractions;

namespace Sampan.Store.Tests.Stress;

/// <summary>
/// Tests for races that tests on one thread cannot show. Three stores have their own threads, files and sockets.
/// Clients write and read while leaders change, snapshots are taken and stores restart. SAMPAN_STRESS sets the number
/// of answered requests per client.
/// </summary>
[CollectionDefinition(nameof(StressTests), DisableParallelization = true)]
[Collection(nameof(StressTests))]
[Trait("Level", "Slow")]
public sealed class StressTests : IDisposable
{
    private const int StoreCount = 3;
    private const int ClientCount = 16;
    private const int GroupCount = 8;
    private const int KeyCount = 8;
    private const long GrowthBytesMax = 16 << 20;

    // Only a hang takes this long, even on a slow machine.
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMinutes(5);

    private readonly ITestOutputHelper _output;
    private readonly string _path = Directory.CreateTempSubdirectory("sampan-stress").FullName;
    private readonly SharedHistory _history = new();
    private readonly string[] _doing = new string[ClientCount];
    private readonly SemaphoreSlim _disturbance = new(1);
    private readonly int[] _disturbances = new int[3];
    private StressStore[] _stores = [];
    private int _lastValue;

    /// <summary>Prints what happened.</summary>
    public StressTests(ITestOutputHelper output) => _output = output;

    /// <summary>Stops the stores and deletes their files.</summary>
    public void Dispose()
    {
        Array.ForEach(_stores, store => store.Dispose());
        _disturbance.Dispose();
        Directory.Delete(_path, recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Clients_see_one_order_whatever_threads_do(bool isSmall)
    {
        var setting = Environment.GetEnvironmentVariable("SAMPAN_STRESS");
        var requests = int.TryParse(setting, CultureInfo.InvariantCulture, out var set) ? set : 400;
        var ports = Ports.Take(StoreCount);
        _stores = [.. Enumerable.Range(0, StoreCount).Select(i => new StressStore(i, ports, _path, isSmall))];
        Array.ForEach(_stores, store => store.Start());
        await WithinPatienceAsync(CreateAsync());
        await WithinPatienceAsync(AllClientsAsync(requests / 2, seed: 1));
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await WithinPatienceAsync(AllClientsAsync(requests / 2, seed: 2));
        var growth = GC.GetTotalMemory(forceFullCollection: true) - before;
        await WithinPatienceAsync(CheckAsync());
        _output.WriteLine(
            $"{_disturbances[0]} handovers, {_disturbances[1]} snapshots, {_disturbances[2]} restarts, "
            + $"{growth / 1024} KiB more in the second half");
        Assert.InRange(growth, long.MinValue, GrowthBytesMax);
    }

    private static GroupId GroupOf(int number) => new((ulong)number + 1);

    private async Task CreateAsync()
    {
        var members = Enumerable.Range(1, StoreCount).Select(
            i => new Member(new ReplicaId((ulong)i), new StoreId((ulong)i)));
        var initial = Configuration.Of(members, []);
        foreach (var store in _stores)
        {
            for (var group = 0; group < GroupCount; group++)
            {
                await store.Groups.CreateAsync(GroupOf(group), initial, CancellationToken.None);
            }
        }
    }

    private Task AllClientsAsync(int requests, int seed) => Task.WhenAll(
        Enumerable.Range(0, ClientCount).Select(
            client => LiveAsync(client, requests, new Prng((ulong)((seed * 100) + client)))));

    // Only answered requests count, so a slow machine does as much as a fast one.
    private async Task LiveAsync(int client, int requests, Prng prng)
    {
        // Each client runs on its own task.
        await Task.Yield();
        for (var answered = 0; answered < requests;)
        {
            var store = _stores[prng.NextBelow(StoreCount)];
            if (prng.Chance(1, 50))
            {
                await MaybeDisturbAsync(client, store, prng);
            }

            var id = GroupOf(prng.NextBelow(GroupCount));
            if (!store.Groups.TryGet(id, out var group))
            {
                continue;
            }

            var key = (ulong)prng.NextBelow(KeyCount);
            var isRead = prng.Chance(1, 2);
            _doing[client] = $"{(isRead ? "reads" : "writes")} {key} of group {id} at {group.Status.Replica}";
            using var timeLimit = new CancellationTokenSource();
            if (prng.Chance(1, 30))
            {
                timeLimit.CancelAfter(TimeSpan.FromMilliseconds(prng.NextBelow(3)));
            }

            var isAnswered = isRead
                ? await ReadAsync(group, key, timeLimit.Token)
                : await WriteAsync(group, key, timeLimit.Token);
            if (isAnswered)
            {
                answered++;
            }
            else
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, CancellationToken.None);
            }
        }

        _doing[client] = "is done";
    }

    private async Task<bool> ReadAsync(IRaftGroup group, ulong key, CancellationToken cancellation)
    {
        var call = _history.Reads(group.Id, key);
        try
        {
            var query = JournalMachine.Encode(new RegisterWrite(key, 0));
            var read = await group.ReadAsync(query, ReadConsistency.Linearizable, cancellation);
            _history.Saw(call, JournalMachine.Decode(read.Answer).Single().Value);
            return true;
        }
        catch (Exception exception) when (exception is RaftException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<bool> WriteAsync(IRaftGroup group, ulong key, CancellationToken cancellation)
    {
        var write = new RegisterWrite(key, (ulong)Interlocked.Increment(ref _lastValue));
        var call = _history.Writes(group.Id, write);
        try
        {
            await group.ProposeAsync(JournalMachine.Encode(write), cancellation);
            _history.Wrote(call, group.Id, write.Value);
            return true;
        }
        catch (RaftException exception) when (exception.Outcome == RequestOutcome.NotApplied)
        {
            _history.Refused(call, group.Id, write.Value);
            return false;
        }
        catch (Exception exception) when (exception is RaftException or OperationCanceledException)
        {
            // The write may have taken effect or not.
            return false;
        }
    }

    // Only one disturbance runs at a time. Other clients continue with their requests.
    private async Task MaybeDisturbAsync(int client, StressStore store, Prng prng)
    {
        if (!await _disturbance.WaitAsync(TimeSpan.Zero))
        {
            return;
        }

        try
        {
            var kind = prng.NextBelow(8) switch { < 4 => 0, < 7 => 1, _ => 2 };
            _doing[client] = $"disturbs, {kind}";
            _disturbances[kind]++;
            if (kind == 2)
            {
                store.Stop();
                store.Start();
                return;
            }

            using var timeLimit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            if (store.Groups.TryGet(GroupOf(prng.NextBelow(GroupCount)), out var group))
            {
                await (kind == 0
                    ? group.TransferLeadershipAsync(ReplicaId.None, timeLimit.Token)
                    : group.TakeSnapshotAsync(timeLimit.Token));
            }
        }
        catch (Exception exception) when (exception is RaftException or OperationCanceledException)
        {
            // The store is not the leader, or no other replica took over.
        }
        finally
        {
            _disturbance.Release();
        }
    }

    private async Task CheckAsync()
    {
        var kept = 0;
        for (var group = 0; group < GroupCount; group++)
        {
            RegisterWrite[] longest = [];
            foreach (var store in _stores)
            {
                var journal = await ReadJournalAsync(store, GroupOf(group));
                kept += _history.CheckJournal(GroupOf(group), journal);

                // A write may still be added after its client gave up.
                var common = Math.Min(journal.Length, longest.Length);
                Assert.Equal(longest[..common], journal[..common]);
                longest = journal.Length > longest.Length ? journal : longest;
            }
        }

        _history.CheckLinearizable();
        _output.WriteLine($"{kept / StoreCount} acknowledged writes, each at {StoreCount} stores");
    }

    private static async Task<RegisterWrite[]> ReadJournalAsync(StressStore store, GroupId id)
    {
        while (true)
        {
            try
            {
                Assert.True(store.Groups.TryGet(id, out var group));
                var read = await group.ReadAsync(default, ReadConsistency.Linearizable, CancellationToken.None);
                return JournalMachine.Decode(read.Answer);
            }
            catch (RaftException exception) when (exception.IsRetryable)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, CancellationToken.None);
            }
        }
    }

    // Ends with the result of the work or with the exception of a worker. If something hangs, describes it.
    private async Task WithinPatienceAsync(Task work)
    {
        try
        {
            await await Task.WhenAny([work, .. _stores.Select(store => store.Failure)]).WaitAsync(_timeLimit);
        }
        catch (TimeoutException)
        {
            var clients = _doing.Select((what, client) => $"client {client} {what}");
            Assert.Fail($"something hangs\n{string.Join('\n', clients)}\n{string.Join('\n', _stores.AsEnumerable())}");
        }
    }
}
