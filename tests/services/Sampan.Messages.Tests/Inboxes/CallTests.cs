using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>What calls of one step do in the database of a service, one after the other.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class CallTests(Databases databases)
{
    // A call is "step", "final" or "undo". With "!" the work refuses, with "?" it fails.
    [Theory]
    [OnDatabases]
    public async Task A_confirmed_reservation_cannot_be_canceled(Access access)
    {
        var (bank, call) = (await databases.CreateAsync(access), Bank.NewCall());
        await bank.CallAsync(call);
        await bank.CallAsync(new SagaCall(call.Saga, $"{call.Step}.confirm", isFinal: true));

        Assert.Equal(422, (await bank.CallAsync(Bank.UndoOf(call))).Status);
        Assert.Equal("done", await bank.ReadStateAsync(call));
    }

    [Theory]
    [OnDatabases("step", "200", "done", "70")]
    [OnDatabases("step step final", "200 200 200", "done", "70")]
    [OnDatabases("step undo", "200 200", "undone", "100")]
    [OnDatabases("step undo undo step", "200 200 200 422", "undone", "100")]
    [OnDatabases("undo step undo step", "200 422 200 422", "undone", "100")]
    [OnDatabases("step! step", "422 422", "refused", "100")]
    [OnDatabases("step! undo step", "422 200 422", "refused", "100")]
    [OnDatabases("final! final! final", "422 422 200", "done", "70")]
    [OnDatabases("final! undo", "422 200", "undone", "100")]
    [OnDatabases("step? step? step", "500 500 200", "done", "70")]
    [OnDatabases("step? undo step", "500 200 422", "undone", "100")]
    [OnDatabases("step undo? undo! undo undo", "200 500 422 200 200", "undone", "100")]
    public async Task A_repeated_or_late_call_is_harmless(
        Access access, string calls, string statuses, string state, string balance)
    {
        var bank = await databases.CreateAsync(access);
        var saga = Bank.NewCall().Saga;
        var answers = new List<string>();
        foreach (var call in calls.Split(' '))
        {
            answers.Add(await AnswerAsync(bank, saga, call));
        }

        Assert.Equal(statuses, string.Join(' ', answers));
        Assert.Equal(state, await bank.ReadStateAsync(new SagaCall(saga, "withdraw")));
        Assert.Equal(balance, await bank.ReadBalanceAsync());
    }

    [Theory]
    [OnDatabases]
    public async Task The_answer_has_the_reason(Access access)
    {
        var bank = await databases.CreateAsync(access);
        var call = Bank.NewCall();
        var answer = await bank.CallAsync(call, () => throw new SagaRefusedException("not enough money"));
        Assert.Equal("not enough money", answer.Reason);
        Assert.Equal("The step withdraw was refused by an earlier call.", (await bank.CallAsync(call)).Reason);
    }

    [Theory]
    [OnDatabases]
    public async Task Steps_and_sagas_have_rows_of_their_own(Access access)
    {
        var bank = await databases.CreateAsync(access);
        var call = Bank.NewCall();
        Assert.Same(SagaAnswer.Done, await bank.CallAsync(call));
        Assert.Same(SagaAnswer.Done, await bank.CallAsync(new SagaCall(call.Saga, "fee")));
        Assert.Same(SagaAnswer.Done, await bank.CallAsync(Bank.NewCall()));
        Assert.Equal("10", await bank.ReadBalanceAsync());
    }

    private static async Task<string> AnswerAsync(Bank bank, string saga, string call)
    {
        var name = call.TrimEnd('!', '?');
        try
        {
            var answer = await bank.CallAsync(
                new SagaCall(saga, "withdraw", name == "undo", name == "final"),
                () => call[^1] switch
                {
                    '!' => throw new SagaRefusedException("no"),
                    '?' => throw new IOException("The disk is full."),
                    _ => Task.CompletedTask,
                });
            return $"{answer.Status}";
        }
        catch (IOException)
        {
            return "500";
        }
    }
}
