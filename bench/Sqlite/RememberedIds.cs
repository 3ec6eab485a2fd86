using System.Globalization;
using Sampan;

namespace Sqlite;

/// <summary>Measures the memory of one store while it remembers more and more command IDs.</summary>
internal static class RememberedIds
{
    private const int Callers = 1000;

    /// <summary>Pays with new IDs, and prints a row after each tenth of them and after a restart.</summary>
    public static async Task RunAsync(string folder, int count)
    {
        Console.WriteLine("| IDs | Per second | Managed heap, MiB | Resident, MiB |\n|--:|--:|--:|--:|");
        var pay = new Pay("bank", "ann", 1);
        await using (var store = await StartAsync(folder))
        {
            var group = store.Group<Ledger>();
            await group.ProposeAsync(pay, IdOf(0));
            Report("1", rate: 0);
            for (var first = 1; first < count; first += count / 10)
            {
                var begin = TimeProvider.System.GetTimestamp();
                await PayAsync(group, pay, first, count / 10);
                var seconds = TimeProvider.System.GetElapsedTime(begin).TotalSeconds;
                Report((first - 1 + (count / 10)).ToString("N0", CultureInfo.InvariantCulture), count / 10 / seconds);
            }
        }

        await using var again = await StartAsync(folder);
        if (await again.Group<Ledger>().ProposeAsync(pay, IdOf(0)) != -1)
        {
            throw new InvalidOperationException("The first ID was forgotten.");
        }

        Report("after a restart", rate: 0);
    }

    private static Task PayAsync(Group<Ledger> group, Pay pay, int first, int count) =>
        Task.WhenAll(Enumerable.Range(0, Callers).Select(async caller =>
        {
            for (var i = caller; i < count; i += Callers)
            {
                await group.ProposeAsync(pay, IdOf(first + i));
            }
        }));

    private static CommandId IdOf(int number) =>
        new(string.Create(CultureInfo.InvariantCulture, $"payment-{number}"), TimeSpan.FromDays(1));

    private static Task<SampanStore> StartAsync(string folder) => SampanStore.StartAsync(
        new SampanOptions { DataPath = folder, RequestTimeout = TimeSpan.FromMinutes(5) },
        groups => groups.AddGroup<Ledger>(1).Command<Pay>("pay"));

    private static void Report(string ids, double rate)
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        var heap = GC.GetTotalMemory(forceFullCollection: false) >> 20;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"| {ids} | {rate:N0} | {heap} | {Environment.WorkingSet >> 20} |"));
    }
}
