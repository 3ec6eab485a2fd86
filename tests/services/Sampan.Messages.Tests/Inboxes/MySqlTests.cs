using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Tests where MySQL differs. The tests with <see cref="OnDatabasesAttribute"/> use it too.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class MySqlTests(Databases databases)
{
    [Theory]
    [OnDatabases(Only = "MariaDb MySql")]
    public async Task Many_sagas_change_one_account(Access access)
    {
        var bank = await databases.CreateAsync(access);
        var answers = await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => bank.CallAsync(Bank.NewCall())));
        Assert.All(answers, answer => Assert.Same(SagaAnswer.Done, answer));
        Assert.Equal("-8900", await bank.ReadBalanceAsync());
    }

    [Theory]
    [OnDatabases(Only = "MariaDb MySql")]
    public async Task Calls_that_wait_for_a_failing_call_survive_their_deadlock(Access access)
    {
        const string Waits =
            "select `count` from information_schema.innodb_metrics where name = 'lock_row_lock_current_waits'";
        var (bank, call) = (await databases.CreateAsync(access), Bank.NewCall());
        var isRunning = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var canFail = new TaskCompletionSource();
        var first = bank.CallAsync(call, async () =>
        {
            isRunning.SetResult();
            await canFail.Task;
            throw new IOException("The disk is full.");
        });
        await Task.WhenAny(isRunning.Task, first);
        Task<SagaAnswer>[] others = [bank.CallAsync(call), bank.CallAsync(call), bank.CallAsync(call)];
        while (await bank.ReadAsync(Waits) is not "3")
        {
            // The timeout of their commands limits this loop.
            Assert.DoesNotContain(others, other => other.IsCompleted);
        }

        canFail.SetResult();
        await Assert.ThrowsAsync<IOException>(() => first);
        Assert.All(await Task.WhenAll(others), answer => Assert.Same(SagaAnswer.Done, answer));
        Assert.Equal("70", await bank.ReadBalanceAsync());
    }

    [Theory]
    [OnDatabases(Only = "MariaDbConnection MySqlConnection")]
    public async Task Keys_are_compared_exactly_and_never_cut(Access access)
    {
        var bank = await databases.CreateAsync(access);
        foreach (var id in new[] { "a", "A", "a ", "ä" })
        {
            await bank.CallAsync(new SagaCall(id, "pay"));
        }

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => bank.CallAsync(new SagaCall(new string('ä', 376), "pay")));
        Assert.Contains("752 bytes", error.Message, StringComparison.Ordinal);
        Assert.Contains("can have 750", error.Message, StringComparison.Ordinal);
        Assert.Equal("-20", await bank.ReadBalanceAsync());
    }
}
