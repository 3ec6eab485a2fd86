using Sampan.Server;
using Sampan.TestSupport;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the banks do what their README says.</summary>
public sealed class BankTests
{
    private static readonly string _folder = $"{RepositoryRoot.Path}/samples/Bank/bin/Release/net11.0";

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public async Task Transfers_succeed_or_are_undone()
    {
        await using var cluster = await LocalServer.StartAsync();
        using var bank = new SampleProcess(
            $"{_folder}/Bank",
            _folder,
            Ports.Take(1)[0],
            $"--SampanServices:Endpoints={cluster.Endpoint}",
            $"--SampanServices:Kafka={cluster.KafkaAddress}");
        await bank.Started;

        await TransferAsync("bob", 30, "Succeeded");
        await TransferAsync("eve", 30, """deposit: The key \"bank-b/account/eve\" does not exist.""");
        await TransferAsync("bob", 999_971, """withdraw: The condition on \"bank-a/account/ann\" does not hold.""");
        await TransferAsync("bob", -5, "withdraw: the amount is -5, but must be positive");
        Assert.Equal("""{"ann":999970,"bob":30,"total":1000000}""", await bank.GetAsync("/"));
        await Poll.UntilContainsAsync("ann paid 30", () => Task.FromResult(bank.Output));
        await Poll.UntilContainsAsync("statement of ann: 30", () => Task.FromResult(bank.Output));
        await Poll.UntilContainsAsync("statement of bob: 30", () => Task.FromResult(bank.Output));
        Assert.DoesNotContain("statement of eve", bank.Output, StringComparison.Ordinal);

        async Task TransferAsync(string to, long amount, string outcome) => Assert.EndsWith(
            $"\"{outcome}\"}}",
            await bank.PostAsync("/", $$"""{"from":"ann","to":"{{to}}","amount":{{amount}}}"""),
            StringComparison.Ordinal);
    }
}
