using System.Globalization;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Placement;

namespace Sampan.Lives.Tests.Loads;

/// <summary>
/// Moves money through two busy accounts. The receipt of each payment lists its amounts, so the receipts determine
/// every balance. No account but the bank's may be overdrawn.
/// </summary>
internal sealed class Payments(World world) : Load
{
    private const int Merchant = 0, Bank = 5, Fees = 9;
    private const string Receipts = "payment/";

    private static readonly int[] _payers = [1, 3, 4, 6, 8];

    private readonly HashSet<int> _refused = [];

    /// <summary>Begins many payments at once, and sometimes a read of a busy account.</summary>
    public void Rush(IReadOnlyList<Node> members)
    {
        for (var left = world.Choose([4, 8, 16]); left > 0; left--)
        {
            if (world.Choose(members).Running is { } member)
            {
                var call = world.Random.Chance(1, 8) ? ReadMerchantAsync(member) : WriteAsync(member);
                world.Observe(call, failure => Node.RefusalOf(failure) is not null);
            }
        }
    }

    protected override async Task<long> WriteAsync(Clients member, int number)
    {
        var (payer, amount) = (world.Choose(_payers), 1 + world.Random.NextBelow(30));
        (int Account, int Amount)[] amounts = world.Random.NextBelow(10) switch
        {
            0 => [],
            1 or 2 => [(Bank, -3 * amount), (payer, 3 * amount)],
            3 => [(Merchant, -amount), (Bank, amount)],
            4 => [(Fees, -1), (Merchant, 1)],
            5 => [(Bank, -amount - 1), (Merchant, amount), (Fees, 1)],
            _ => [(payer, -amount - 1), (Merchant, amount), (Fees, 1)],
        };
        if (amounts is [])
        {
            await member.Keys.TransactAsync(keys => CollectFeesAsync(keys, number));
        }
        else if (!(await member.Keys.WriteAsync([.. amounts.Select(AdditionOf), ReceiptOf(number, amounts)])).Succeeded)
        {
            _refused.Add(number);
            throw new RefusedException("an account has too little money");
        }

        return 0;
    }

    protected override async Task<Dictionary<int, long>> ReadAsync(Clients member)
    {
        var (host, all) = (member.Core.Host, new List<KeyValue>());
        await host.Find(RegionNumber.ToGroup(RegionNumber.First))!.ExportAsync(
            host, default, part => Task.FromResult(all = [.. all, .. KeyExport.Decode(part).Keys]), default);
        var receipts = all.Where(one => $"{one.Key}".StartsWith(Receipts, StringComparison.Ordinal))
            .ToDictionary(one => Parse($"{one.Key}"[Receipts.Length..]), one => $"{one.Value}");
        var amounts = receipts.Values.SelectMany(text => text.Split(' ')).Select(text => text.Split(':'))
            .ToLookup(pair => Parse(pair[0]), pair => Parse(pair[1]));
        foreach (var account in (int[])[Merchant, Bank, Fees, .. _payers])
        {
            var (balance, sum) = (NumberOf(all.Find(one => one.Key == KeyOf(account))), amounts[account].Sum());
            Assert.True(balance == sum, $"{KeyOf(account)} has {balance}, but the sum of its receipts is {sum}.");
            Assert.True(balance >= 0 || account == Bank, $"{KeyOf(account)} is overdrawn: {balance}.");
        }

        Assert.True(!_refused.Overlaps(receipts.Keys), "A refused payment has a receipt.");
        return receipts.ToDictionary(receipt => receipt.Key, _ => 0L);
    }

    // This needs the busy account for itself.
    private static async Task CollectFeesAsync(KeyTransaction keys, int number)
    {
        var fees = NumberOf(await keys.GetAsync(KeyOf(Fees)));
        keys.Put(KeyOf(Fees), "0");
        keys.Add(KeyOf(Bank), fees);
        keys.Write(ReceiptOf(number, [(Fees, -fees), (Bank, fees)]));
    }

    private static async Task ReadMerchantAsync(Clients member) =>
        Assert.True(NumberOf(await member.Keys.GetAsync(KeyOf(Merchant))) >= 0, "The merchant is overdrawn.");

    private static KeyWrite AdditionOf((int Account, int Amount) one) => one is { Account: not Bank, Amount: < 0 }
        ? KeyWrite.Add(KeyOf(one.Account), one.Amount).IfAtLeast(-one.Amount)
        : KeyWrite.Add(KeyOf(one.Account), one.Amount);

    private static KeyWrite ReceiptOf(int number, (int Account, int Amount)[] amounts) =>
        KeyWrite.Put($"{Receipts}{number}", string.Join(' ', amounts.Select(one => $"{one.Account}:{one.Amount}")));

    // Regions split between the accounts of the transfers, and so between these.
    private static Bytes KeyOf(int account) => $"account/{account}/busy";

    private static int NumberOf(KeyValue? found) => Parse(found?.Value.ToString() ?? "0");

    private static int Parse(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
