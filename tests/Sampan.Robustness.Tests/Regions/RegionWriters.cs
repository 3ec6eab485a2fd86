using System.Collections.Concurrent;
using System.Globalization;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Regions;

/// <summary>
/// Writers of the key-value store. They append unique texts and increment counters, so a write that takes effect twice
/// shows, like one that is lost. The outcomes of all calls are recorded here, outside of the servers.
/// </summary>
internal sealed class RegionWriters : IDisposable
{
    /// <summary>The number of keys. Even ones get texts, odd ones are counters.</summary>
    public const int Keys = 1_000;

    private const int Count = 4;

    private readonly MemberCluster _cluster;
    private readonly Prng _seeds;
    private readonly SampanClient[] _members;
    private readonly ConcurrentQueue<Call> _calls = new();
    private int _last;
    private int _acknowledged;

    /// <summary>Creates the writers.</summary>
    public RegionWriters(MemberCluster cluster, ulong seed)
    {
        _cluster = cluster;
        _seeds = new Prng(seed);
        string[] addresses = [.. cluster.Members.Select(member => member.Endpoint.ToString())];
        Client = new SampanClient(new SampanClientOptions { Addresses = addresses });
        _members = [.. addresses.Select(
            address => new SampanClient(new SampanClientOptions
            {
                Addresses = [address], LearnsMembers = false,
            }))];
    }

    /// <summary>The client of all members.</summary>
    public SampanClient Client { get; }

    /// <summary>The number of acknowledged writes.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>The time between two writes of a writer.</summary>
    public TimeSpan Pause { get; init; }

    /// <summary>Returns the key with a number.</summary>
    public static string KeyOf(int number) => $"k{number:D3}";

    /// <summary>Returns a client of one member.</summary>
    public SampanClient ClientOf(int member) => _members[member];

    /// <summary>Returns the status of a group on one member.</summary>
    public Task<GroupStatus> StatusAsync(int member, ulong group) => _members[member].Group(group).ReadStatusAsync();

    /// <summary>Writes until the token is canceled.</summary>
    public Task RunAsync(CancellationToken end) =>
        Task.WhenAll(Enumerable.Range(0, Count).Select(_ => RunAsync(new Prng(_seeds.Next()), end)));

    /// <summary>Writes until a condition holds.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        using var end = new CancellationTokenSource();
        var writing = RunAsync(end.Token);
        try
        {
            await _cluster.UntilAsync(what, async () => writing.IsFaulted || await condition());
        }
        finally
        {
            await end.CancelAsync();
            await writing;
        }
    }

    /// <summary>Writes until this number of additional writes was acknowledged.</summary>
    public Task MoreAsync(int count)
    {
        var target = Acknowledged + count;
        return UntilAsync($"{count} more writes to regions", () => Task.FromResult(Acknowledged >= target));
    }

    /// <summary>
    /// Checks that each acknowledged write took effect once, each refused one never, and each other one at most once;
    /// and that the replicas of all members have these keys, values and revisions. The writers must have ended.
    /// </summary>
    public Task CheckAsync() => _cluster.UntilAsync("all replicas of the regions are equal", async () =>
    {
        var all = await ReadAsync(Client, ReadConsistency.Linearizable);
        var calls = _calls.ToLookup(call => call.Key);
        var values = all.ToDictionary(found => found.Key, found => found.Value, StringComparer.Ordinal);
        for (var key = 0; key < Keys; key++)
        {
            Check(key, [.. calls[key]], values.GetValueOrDefault(KeyOf(key)));
        }

        // A replica may lag, and a write without an answer may take effect meanwhile.
        var copies = await Task.WhenAll(_members.Select(member => ReadAsync(member, ReadConsistency.Local)));
        return copies.All(copy => copy.SequenceEqual(all));
    });

    /// <inheritdoc/>
    public void Dispose()
    {
        Client.Dispose();
        Array.ForEach(_members, member => member.Dispose());
    }

    private static async Task<List<(string Key, string Value, ulong Revision)>> ReadAsync(
        SampanClient client, ReadConsistency consistency) =>
        await client.KeyValues().ScanAsync("k", consistency)
            .Select(found => (found.Key.ToString(), found.Value.ToString(), found.Revision)).ToListAsync();

    private static void Check(int key, Call[] calls, string? value)
    {
        long[] done = [.. calls.Where(call => call.Outcome is null).Select(call => call.Number)];
        long[] open = [.. calls.Where(call => call.Outcome == RequestOutcome.Unknown).Select(call => call.Number)];
        var problem = $"{KeyOf(key)} is \"{value}\"; acknowledged: {string.Join(' ', done)}; "
            + $"without an answer: {string.Join(' ', open)}";
        long[] found = [.. (value ?? string.Empty).Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(number => long.Parse(number, CultureInfo.InvariantCulture))];
        if (key % 2 == 0)
        {
            Assert.True(found.Distinct().Count() == found.Length, problem);
            Assert.False(done.Except(found).Any() || found.Except(done).Except(open).Any(), problem);
        }
        else
        {
            // Each increment has returned another value.
            var count = found.SingleOrDefault();
            Assert.True(done.Distinct().Count() == done.Length && done.All(one => one <= count), problem);
            Assert.True(count <= done.Length + open.Length, problem);
        }
    }

    private async Task RunAsync(Prng prng, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            // After a failure, the next write waits a moment.
            await _cluster.UntilAsync(
                "a write to a region",
                async () => await WriteAsync(prng.NextBelow(Keys)) || end.IsCancellationRequested);
            await Task.Delay(Pause, MemberCluster.Time, CancellationToken.None);
        }
    }

    private async Task<bool> WriteAsync(int key)
    {
        long number = Interlocked.Increment(ref _last);
        try
        {
            if (key % 2 == 0)
            {
                // With these lengths, moves soon have several chunks.
                await Client.KeyValues().WriteAsync(KeyWrite.Append(KeyOf(key), $"{number,100}"));
            }
            else
            {
                number = await Client.KeyValues().AddAsync(KeyOf(key), 1);
            }

            _calls.Enqueue(new Call(key, number, Outcome: null));
            Interlocked.Increment(ref _acknowledged);
            return true;
        }
        catch (RaftException exception)
        {
            _calls.Enqueue(new Call(key, number, exception.Outcome));
            return false;
        }
    }

    // The number is the appended one, or the value that an increment returned. Acknowledged calls have no outcome.
    private readonly record struct Call(int Key, long Number, RequestOutcome? Outcome);
}
