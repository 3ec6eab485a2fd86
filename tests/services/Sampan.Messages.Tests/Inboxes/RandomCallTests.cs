using Sampan.Base;
using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Compares random calls of a few sagas with a model of the inbox.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class RandomCallTests(Databases databases)
{
    private enum Work
    {
        Succeeds = 0,
        Refuses = 1,
        Fails = 2,
    }

    [Theory]
    [OnDatabases(1)]
    [OnDatabases(2)]
    [Trait("Level", "Slow")]
    public async Task All_answers_and_balances_are_those_of_the_model(Access access, int seed)
    {
        var bank = await databases.CreateAsync(access);
        var prng = new Prng((ulong)seed);
        var rows = new Dictionary<string, string>();
        var sagas = Enumerable.Range(0, 12).Select(_ => Bank.NewCall().Saga).ToArray();
        for (var i = 0; i < 100; i++)
        {
            var isUndo = prng.NextBelow(3) == 0;
            var isFinal = !isUndo && prng.NextBelow(3) == 0;
            var call = new SagaCall(sagas[prng.NextBelow(sagas.Length)], "withdraw", isUndo, isFinal);
            var work = (Work)prng.NextBelow(3);
            var before = rows.GetValueOrDefault(call.Saga, "none");
            var expected = Model(rows, call, work);
            var actual = await AnswerAsync(bank, call, work);
            var event_ = $"seed {seed}, call {i}: {call.Key}, which {work}, after {before}";
            Assert.True(expected == actual, $"{event_}: {actual} instead of {expected}");
            var balance = $"{100 - (30 * rows.Values.Count(state => state == "done"))}";
            Assert.True(balance == await bank.ReadBalanceAsync(), $"{event_}: the balance is not {balance}");
        }
    }

    private static int Model(Dictionary<string, string> rows, SagaCall call, Work work)
    {
        var state = rows.GetValueOrDefault(call.Saga, "none");
        var runs = state == (call.IsUndo ? "done" : "none");
        if (!runs)
        {
            rows[call.Saga] = state == "none" ? "undone" : state;
            return call.IsUndo || state == "done" ? 200 : 422;
        }

        if (work == Work.Succeeds)
        {
            rows[call.Saga] = call.IsUndo ? "undone" : "done";
        }
        else if (work == Work.Refuses && !call.IsUndo && !call.IsFinal)
        {
            rows[call.Saga] = "refused";
        }

        return work == Work.Succeeds ? 200 : work == Work.Refuses ? 422 : 500;
    }

    private static async Task<int> AnswerAsync(Bank bank, SagaCall call, Work work)
    {
        try
        {
            return (await bank.CallAsync(call, () => work switch
            {
                Work.Refuses => throw new SagaRefusedException("no"),
                Work.Fails => throw new IOException("The disk is full."),
                _ => Task.CompletedTask,
            })).Status;
        }
        catch (IOException)
        {
            return 500;
        }
    }
}
