using System.Globalization;
using Sampan.SagaFaults.Tests.Fixture;
using Sampan.SagaFaults.Tests.Programs;
using Sampan.TestClusters;
using Sampan.TestSupport.Levels;
using Xunit.Abstractions;

namespace Sampan.SagaFaults.Tests;

/// <summary>
/// Purpose: sagas between banks with PostgreSQL end, and take effect once or not at all, whichever process is killed or
/// paused. People get a message when an alarm begins, and one when it is over.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "kills")]
public sealed class SagaFaultTests(ITestOutputHelper output)
{
    // SAMPAN_ROUNDS=12 runs all of them.
    private static readonly (Fault Fault, bool AfterTakeover)[] _rounds =
    [
        (Fault.KillLeader, false), (Fault.KillInstance, false), (Fault.PauseInstance, true),
        (Fault.RestartAll, false), (Fault.StopInstance, false), (Fault.KillBanks, false),
        (Fault.KillLeader, true), (Fault.KillInstance, true), (Fault.PauseInstance, false),
        (Fault.RestartAll, true), (Fault.StopInstance, true), (Fault.KillBanks, true),
    ];

    [PostgresFact]
    public async Task Whichever_process_fails_no_money_is_lost()
    {
        var rounds = int.Parse(
            Environment.GetEnvironmentVariable("SAMPAN_ROUNDS") ?? "3", CultureInfo.InvariantCulture);
        await using var system = await SagaSystem.StartAsync(sessionTtl: TimeSpan.FromSeconds(5));
        for (var i = 0; i < rounds; i++)
        {
            var (fault, afterTakeover) = _rounds[i % _rounds.Length];
            output.WriteLine($"{MemberCluster.Time.GetUtcNow():T} {fault}{(afterTakeover ? " after a takeover" : "")}");
            await new FaultRound(system, i).RunAsync(fault, afterTakeover);
        }

        output.WriteLine($"{MemberCluster.Time.GetUtcNow():T} all sagas have ended");
        await AssertBooksAsync(system);

        // Each round lets a message fail. The leader ends the receiver's alarm only after a retry has succeeded.
        await system.UntilAsync($"{SagaSystem.AlarmKeys}alarms.operators/", keys => keys.All.Count == 0);
        Assert.Empty(await system.Alarms.ReadAsync());
        await system.WaitAsync(stop => system.Messages.UntilAsync("sagas.transfer.withdraw.undo is over", stop));
        foreach (var messages in system.Messages.Accepted.GroupBy(message => message.Split(' ')[0]))
        {
            // An alarm can return.
            Assert.All(messages.Index(), message =>
                Assert.Equal(message.Index % 2 == 1, message.Item.EndsWith("is over", StringComparison.Ordinal)));
        }
    }

    private static async Task AssertBooksAsync(SagaSystem system)
    {
        var states = await system.Sagas.ReadStatesAsync();
        Assert.All(states.Values, state => Assert.True(StoredSagas.HasEnded(state), state));
        var (a, b, c) = (
            await system.ReadBankAsync(0), await system.ReadBankAsync(1), await system.ReadBankAsync(2));
        Assert.Equal(3 * BankContext.FirstBalance, a.Balance + b.Balance + c.Balance);
        foreach (var (saga, state) in states)
        {
            var steps = string.Join(' ', [.. a.Steps[saga], "|", .. b.Steps[saga], "|", .. c.Steps[saga]]);
            string[] expected = string.Equals(state, "Succeeded", StringComparison.Ordinal)
                ? ["withdraw | deposit | fee tax"]
                : ["withdraw refund | | fee return", "withdraw refund | |", "| |"];
            Assert.True(expected.Contains(steps), $"{saga} is {state}, but its steps are: {steps}");
        }
    }
}
