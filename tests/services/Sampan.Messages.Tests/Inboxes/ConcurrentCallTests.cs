using Sampan.Base;
using Sampan.Messages.Tests.Fixture;
using Sampan.TestSupport.Levels;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Calls of one step at the same time.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class ConcurrentCallTests(Databases databases)
{
    private enum End
    {
        Done = 0,
        Refused = 1,
        Failed = 2,
    }

    [PostgresFact]
    public Task A_repeated_call_waits_for_the_first() => OverlapAsync(false, false, End.Done, "200 200 70");

    [PostgresFact]
    public Task A_repeated_call_runs_if_the_first_fails() => OverlapAsync(false, false, End.Failed, "500 200 70");

    // A refusal is stored after its rollback, so the waiting call can overtake it.
    [PostgresFact]
    public Task A_repeated_call_gets_the_same_answer_as_a_first_one_that_refuses() =>
        OverlapAsync(false, false, End.Refused, "(422 422 100|200 200 70)");

    [PostgresFact]
    public Task An_undo_waits_for_its_step() => OverlapAsync(false, true, End.Done, "200 200 100");

    [PostgresFact]
    public Task An_undo_waits_for_its_step_that_fails() => OverlapAsync(false, true, End.Failed, "500 200 100");

    [PostgresFact]
    public Task An_undo_waits_for_its_step_that_refuses() => OverlapAsync(false, true, End.Refused, "422 200 100");

    [PostgresFact]
    public Task A_repeated_undo_waits_for_the_first() => OverlapAsync(true, true, End.Done, "200 200 100");

    [PostgresFact]
    public Task A_repeated_undo_runs_if_the_first_fails() => OverlapAsync(true, true, End.Failed, "500 200 100");

    [PostgresFact]
    public async Task Many_sagas_change_one_account()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        var answers = await Task.WhenAll(Enumerable.Range(0, 300).Select(async _ =>
        {
            await Task.Yield();
            return await bank.CallAsync(Bank.NewCall());
        }));
        Assert.All(answers, answer => Assert.Equal(SagaAnswer.Done, answer));
        Assert.Equal("-8900", await bank.ReadBalanceAsync());
    }

    [Theory]
    [OnDatabases]
    public async Task Steps_and_undos_at_the_same_time_take_effect_once(Access access)
    {
        var bank = await databases.CreateAsync(access);
        var prng = new Prng(7);
        var expected = 100;
        for (var round = 0; round < 20; round++)
        {
            var step = Bank.NewCall();
            var undo = Bank.UndoOf(step);
            var others = Enumerable.Range(0, 3).Select(_ => prng.NextBelow(3) == 0 ? undo : step);
            SagaCall[] calls = [step, step, .. others];
            await Task.WhenAll(calls.Select(async call =>
            {
                await Task.Yield();
                await bank.CallAsync(call);
            }));

            var state = await bank.ReadStateAsync(step);
            Assert.Equal(calls.Contains(undo) ? "undone" : "done", state);
            expected -= state == "done" ? 30 : 0;
            Assert.Equal($"{expected}", await bank.ReadBalanceAsync());
        }
    }

    // The second call begins while the first one runs, and waits for its row. The outcome has both statuses, and the
    // balance.
    private async Task OverlapAsync(bool isUndo, bool isSecondUndo, End end, string outcome)
    {
        foreach (var access in new[] { Access.PostgresConnection, Access.PostgresContext })
        {
            var bank = await databases.CreateAsync(access);
            var step = Bank.NewCall();
            if (isUndo)
            {
                await bank.CallAsync(step);
            }

            var isRunning = new TaskCompletionSource();
            var canEnd = new TaskCompletionSource();
            var first = bank.CallAsync(isUndo ? Bank.UndoOf(step) : step, async () =>
            {
                isRunning.SetResult();
                await canEnd.Task;
                if (end != End.Done)
                {
                    throw end == End.Refused ? new SagaRefusedException("no") : new IOException("The disk is full.");
                }
            });
            await isRunning.Task;
            var second = bank.CallAsync(isSecondUndo ? Bank.UndoOf(step) : step);
            await bank.UntilOneWaitsAsync();
            canEnd.SetResult();

            var statuses = $"{await StatusOfAsync(first)} {await StatusOfAsync(second)}";
            Assert.Matches($"^{outcome}$", $"{statuses} {await bank.ReadBalanceAsync()}");
        }
    }

    private static async Task<int> StatusOfAsync(Task<SagaAnswer> call)
    {
        try
        {
            return (await call).Status;
        }
        catch (IOException)
        {
            return 500;
        }
    }
}
