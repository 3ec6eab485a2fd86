// Compares the payments of the sample ReplicatedSqlite with the same statements on one SQLite: Sqlite FOLDER.
// All variants are open at the same time, and take turns. The first turn is not counted.
// With a number behind the folder, it measures the memory of so many command IDs instead.
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Sampan;
using Sampan.Model;
using Sqlite;

const int Callers = 64, Payments = 64_000, Turns = 6;
var time = TimeProvider.System;
var folder = Directory.CreateDirectory(Path.Combine(args[0], $"sqlite-{Environment.ProcessId}")).FullName;
if (args is [_, var ids])
{
    await RememberedIds.RunAsync(folder, int.Parse(ids, CultureInfo.InvariantCulture));
    Directory.Delete(folder, recursive: true);
    return;
}

var pays = Enumerable.Range(0, 1000).Select(account => new Pay("bank", $"account-{account}", 1)).ToArray();
var number = 0UL;

var plain = new Ledger();
IAtomicState database = plain;
await using var services = new ServiceCollection().BuildServiceProvider();
database.Open(new DurableStateContext { Directory = folder, Group = 1, Services = services });
var one = await StartAsync(stores: 1, firstPort: 23710);
var three = await StartAsync(stores: 3, firstPort: 23720);
(string Name, Func<Task> Run)[] variants =
[
    ("SQLite alone", RunPlainAsync),
    ("1 store", () => RunAsync(one, hasIds: false)),
    ("1 store, with IDs", () => RunAsync(one, hasIds: true)),
    ("3 stores", () => RunAsync(three, hasIds: false)),
    ("3 stores, with IDs", () => RunAsync(three, hasIds: true)),
];

var measured = new List<(string Name, double Rate, double Microseconds)>();
for (var turn = 0; turn < Turns; turn++)
{
    foreach (var (name, run) in variants)
    {
        var begin = time.GetTimestamp();
        var cpu = Environment.CpuUsage.TotalTime;
        await run();
        var used = Environment.CpuUsage.TotalTime - cpu;
        if (turn > 0)
        {
            measured.Add((name, Payments / time.GetElapsedTime(begin).TotalSeconds, used.TotalMicroseconds / Payments));
        }
    }
}

Console.WriteLine("| Variant | Payments/s | Ratio | CPU per payment, µs |\n|---|--:|--:|--:|");
var alone = MedianOf(variants[0].Name, result => result.Rate);
foreach (var (name, _) in variants)
{
    var rate = MedianOf(name, result => result.Rate);
    var cpu = MedianOf(name, result => result.Microseconds);
    Console.WriteLine(
        string.Create(CultureInfo.InvariantCulture, $"| {name} | {rate:N0} | {rate / alone:F2} | {cpu:F0} |"));
}

await Task.WhenAll(one.Concat(three).Select(store => store.DisposeAsync().AsTask()));
plain.Dispose();
Directory.Delete(folder, recursive: true);

double MedianOf(string name, Func<(string Name, double Rate, double Microseconds), double> value) => measured
    .Where(result => string.Equals(result.Name, name, StringComparison.Ordinal))
    .Select(value).Order().ElementAt((Turns - 1) / 2);

// One durable transaction for the payments of all callers.
Task RunPlainAsync()
{
    for (var first = 0; first < Payments; first += Callers)
    {
        database.BeginCommand();
        for (var i = first; i < first + Callers; i++)
        {
            pays[i % pays.Length].Apply(plain, new CommandContext(new LogId(1, ++number), default));
        }

        database.KeepCommand();
        database.Commit([]);
    }

    return Task.CompletedTask;
}

// The time ends when all stores have applied the payments.
async Task RunAsync(SampanStore[] stores, bool hasIds)
{
    await stores[0].Group<Ledger>().ReadAsync(_ => 0);
    var leader = stores.Select(store => store.Group<Ledger>()).First(group => group.Raft.Status.IsLeader);
    var first = number += Payments;
    await Task.WhenAll(Enumerable.Range(0, Callers).Select(async caller =>
    {
        for (var i = caller; i < Payments; i += Callers)
        {
            var pay = pays[i % pays.Length];
            await (hasIds
                ? leader.ProposeAsync(pay, new CommandId($"{first + (ulong)i}", TimeSpan.FromHours(1)))
                : leader.ProposeAsync(pay));
        }
    }));
    await Task.WhenAll(stores.Select(store => store.Group<Ledger>().ReadAsync(_ => 0).AsTask()));
}

Task<SampanStore[]> StartAsync(int stores, int firstPort) =>
    Task.WhenAll(Enumerable.Range(1, stores).Select(store => SampanStore.StartAsync(
        new SampanOptions
        {
            Store = (ulong)store,
            Stores = Enumerable.Range(1, stores).ToDictionary(id => (ulong)id, id => $"127.0.0.1:{firstPort + id}"),
            Founders = [.. Enumerable.Range(1, stores).Select(id => (ulong)id)],
            DataPath = Path.Combine(folder, $"{stores}-{store}"),
            RequestTimeout = TimeSpan.FromMinutes(1),
        },
        groups => groups.AddGroup<Ledger>(1).Command<Pay>("pay"))));
