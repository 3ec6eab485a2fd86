using System.Globalization;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Placement;

namespace Sampan.Lives.Tests.Loads;

/// <summary>Moves money between regions of the key-value store. Each transfer leaves a receipt that expires.</summary>
internal sealed class Transfers(World world) : Load
{
    public static readonly Bytes[] Accounts = [.. Enumerable.Range(0, 10).Select(i => (Bytes)$"account/{i}")];

    /// <summary>The sum of all accounts; null after a command has warned that it can be wrong.</summary>
    public long? Total { get; set; } = 0;

    /// <summary>Checks the total of an export, during which another transfer begins.</summary>
    public async Task CheckExportAsync(Clients member)
    {
        var (host, total) = (member.Core.Host, 0L);
        world.Observe(WriteAsync(member), failure => Node.RefusalOf(failure) is not null);
        await host.Find(RegionNumber.ToGroup(RegionNumber.First))!.ExportAsync(
            host,
            "account/"u8.ToArray(),
            part => Task.FromResult(total += KeyExport.Decode(part).Keys.Sum(NumberOf)),
            default);
        Assert.True(total == Total, $"An export has a total of {total} instead of {Total}.");
    }

    protected override async Task<long> WriteAsync(Clients member, int number)
    {
        var accounts = world.Shuffle(Accounts);
        if (world.Random.Chance(1, 4))
        {
            world.Observe(Task.WhenAll(accounts[..3].Select(PayAsync)), failure => Node.RefusalOf(failure) is not null);
        }

        var result = await member.Keys.WriteAsync(
            KeyWrite.Add(accounts[0], -number),
            KeyWrite.Add(accounts[1], number),
            KeyWrite.Put($"receipt/{number}", $"{number}").ExpireAfter(Cluster.Retention));
        Assert.True(result.Succeeded);
        return 0;

        // These payments all use one merchant and one fee account.
        async Task PayAsync(Bytes payer)
        {
            var (merchant, fee) = (KeyWrite.Add(Accounts[0], 9), KeyWrite.Add(Accounts[^1], 1));
            await member.Keys.WriteAsync(KeyWrite.Add(payer, -10).IfAtLeast(-100), merchant, fee);
            await member.Keys.GetAsync(payer);
        }
    }

    protected override async Task<Dictionary<int, long>> ReadAsync(Clients member)
    {
        var total = await member.Keys.TransactAsync(async keys => (await keys.GetAsync(Accounts)).Sum(NumberOf));
        Total ??= total;
        Assert.True(total == Total, $"{member.Core.Options.Name} has a total of {total} instead of {Total}.");
        return (await member.Keys.ScanAsync("receipt/").ToListAsync()).ToDictionary(one => NumberOf(one), _ => 0L);
    }

    private static int NumberOf(KeyValue? found) =>
        int.Parse(found?.Value.ToString() ?? "0", CultureInfo.InvariantCulture);
}
