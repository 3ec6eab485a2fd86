using Sampan.Base;
using Sampan.Load.Kit;
using static Sampan.KeyWrite;

namespace Sampan.Load.Regions;

/// <summary>Orders of three clients for one article, while it is in stock and after it has sold out.</summary>
internal sealed class ShopOrders(RegionRun run, RegionCluster cluster, KeyValueStore[] clients)
{
    private const int Callers = 192;
    private const string InStock = "Orders for an article in stock", SoldOut = "Orders for a sold-out article";
    private const string Announced = "Orders in stock that send a message";

    /// <summary>Returns the ratios. Each order must get the right answer.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: true, topic: "orders");
        using SampanClient first = RegionCluster.Connect(), second = RegionCluster.Connect();
        var shop = new ShopOrders(run, cluster, [cluster.Store, first.KeyValues(), second.KeyValues()]);
        byte[][] starts = [[.. "account/"u8], [.. "order/"u8], [.. "product/"u8]];
        await cluster.SplitAsync(starts[1..]);
        await cluster.LeadAsync(starts, members: 1);
        await cluster.Store.WriteAsync(Add("product/0", 1_000_000_000), Add("product/1", 1_000_000_000));

        // The first round warms up.
        for (var round = 0; round <= run.Runs; round++)
        {
            await shop.RunAsync(round > 0 ? run.Add : (_, _) => { });
        }

        return
        [
            new($"{SoldOut} / {InStock}", run.Ratio(SoldOut, InStock, sample => sample.Rate), 1, "x")
            {
                IsMinimum = true,
            },
            run.Failures(InStock), run.Failures(SoldOut), run.Failures(Announced),
        ];
    }

    private async Task RunAsync(Action<string, Sample> add)
    {
        add(InStock, await MeasureAsync("product/0", isInStock: true));
        add(SoldOut, await MeasureAsync("product/sold-out", isInStock: false));
        add(Announced, await MeasureAsync("product/0", isInStock: true, Send("orders", key: null, "sold")));
    }

    // One order in twenty is for another article. So the shop's account is the busiest key, and the article gets
    // intents.
    private Task<Sample> MeasureAsync(string product, bool isInStock, params KeyWrite[] more) => cluster.MeasureAsync(
        Callers,
        (caller, random) => random.Chance(1, 20)
            ? OrderAsync(caller, random, "product/1", isInStock: true, more)
            : OrderAsync(caller, random, product, isInStock, more),
        run.WaitAsync(run.Duration));

    private async ValueTask OrderAsync(int caller, Prng random, string product, bool isInStock, KeyWrite[] more)
    {
        var order = Put(FormattableString.Invariant($"order/{random.Next():x16}"), string.Empty);
        var result = await clients[caller % clients.Length]
            .WriteAsync([order, Add(product, -1).IfAtLeast(1), Add("account/shop", 5), .. more]);
        if (result.Succeeded != isInStock)
        {
            throw new InvalidDataException("an order has got the wrong answer");
        }
    }
}
