public sealed class LedgerTests
{
    [Fact]
    public async Task A_retry_after_a_crash_pays_once()
    {
        await using var cluster = await TestCluster.StartAsync(3, all => all.AddGroup<Ledger>(1).Command<Pay>("pay"));
        var id = new CommandId("salary", TimeSpan.FromHours(1));
        await cluster.Group<Ledger>(1).ProposeAsync(new Pay("bank", "ann", 100), id);
        cluster.Kill(1);
        await cluster.StartAsync(1);
        await cluster.Group<Ledger>(2).ProposeAsync(new Pay("bank", "ann", 100), id);
        Assert.Equal(100, await cluster.Group<Ledger>(1).ReadAsync(ledger => ledger.BalanceOf("ann")));
    }
}
