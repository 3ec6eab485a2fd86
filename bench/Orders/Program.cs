// Measures the pauses and the memory of one store with a large state: Orders FOLDER [ORDERS [STORE STORES]].
// It fills an order book, and replaces all orders five times, so that the store checks and saves its state. Meanwhile
// it reads that group and an empty one. Then it restarts the store. Of several stores, the first one writes.
using System.Diagnostics;
using System.Globalization;
using Orders;
using Sampan;
using Sampan.MultiRaft.Abstractions;

const int Batch = 100, Passes = 6, Writers = 4;
var time = TimeProvider.System;
var numbers = args.Skip(1).Select(text => int.Parse(text, CultureInfo.InvariantCulture)).ToArray();
var (count, id, stores) = (numbers is [var first, ..] ? first : 1_000_000, numbers is [_, var own, _] ? own : 1,
    numbers is [_, _, var all] ? all : 1);
var options = new SampanOptions
{
    Store = (ulong)id,
    Stores = Enumerable.Range(1, stores).ToDictionary(one => (ulong)one, one => $"127.0.0.1:{23700 + one}"),
    Founders = [.. Enumerable.Range(1, stores).Select(one => (ulong)one)],
    DataPath = Path.Combine(args[0], "{Store}"),
    RequestTimeout = TimeSpan.FromMinutes(5),
};

await MeasureAsync();
GC.Collect();
var begin = time.GetTimestamp();
await using var restarted = await StartAsync();
await restarted.Group<Book>(1).ReadAsync(book => book.Orders.Count, ReadConsistency.Local);
Print($"start: {time.GetElapsedTime(begin).TotalSeconds:F1} s");

async Task MeasureAsync()
{
    var store = await StartAsync();
    var book = store.Group<Book>(1);
    await store.Group<Book>(2).ReadAsync(_ => 0);
    var started = time.GetTimestamp();
    var written = id == 1
        ? Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => WriteAsync(book, writer)))
        : book.WatchAsync(state => state.Placed).AnyAsync(placed => placed >= (long)Passes * count).AsTask();
    var pauses = await Task.WhenAll(ProbeAsync(book, written), ProbeAsync(store.Group<Book>(2), written));
    await written;
    using var process = Process.GetCurrentProcess();
    Print($"{time.GetElapsedTime(started).TotalSeconds:F0} s, {process.TotalProcessorTime.TotalSeconds:F0} s of CPU");
    Print($"longest pause: {pauses[0]:F0} ms, of the other group: {pauses[1]:F0} ms");
    Print($"peak memory: {process.PeakWorkingSet64 >> 20} MiB");
    started = time.GetTimestamp();
    await store.DisposeAsync();
    Print($"stop: {time.GetElapsedTime(started).TotalSeconds:F1} s");
}

Task<SampanStore> StartAsync() => SampanStore.StartAsync(
    options, groups => groups.AddGroup<Book>(1).Command<Place>("place").Groups.AddGroup<Book>(2));

async Task WriteAsync(Group<Book> book, int writer)
{
    for (var next = (long)writer * Batch; next < (long)Passes * count; next += Writers * Batch)
    {
        var orders = Enumerable.Range((int)(next % count), Batch)
            .Select(number => new Order { Id = number, Owner = $"a{number % 5000}", Price = next % 9973, Size = 10 });
        await book.ProposeAsync(new Place([.. orders]));
    }
}

async Task<double> ProbeAsync(Group<Book> group, Task until)
{
    var longest = 0.0;
    while (!until.IsCompleted)
    {
        var asked = time.GetTimestamp();
        await group.ReadAsync(state => state.Placed, ReadConsistency.Local);
        await Task.Delay(TimeSpan.FromMilliseconds(2), time);
        longest = Math.Max(longest, time.GetElapsedTime(asked).TotalMilliseconds);
    }

    return longest;
}

void Print(FormattableString line) => Console.WriteLine($"store {id}: {FormattableString.Invariant(line)}");
