using System.Data.Common;
using Sampan.Messages.Tests.Fixture;
using Sampan.TestSupport.Levels;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>What users of similar packages have reported about contexts and transactions.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class ContextTests(Databases databases)
{
    private static readonly Access[] _contexts = [Access.PostgresContext, Access.SqliteContext];

    // PostgreSQL refuses all commands after an error, up to the rollback to a savepoint.
    [PostgresFact]
    public async Task A_step_can_refuse_because_of_an_error_of_the_database()
    {
        foreach (var access in _contexts)
        {
            var bank = await databases.CreateAsync(access);
            var call = Bank.NewCall();
            var answer = await bank.AnswerAsync(call, async scope =>
            {
                try
                {
                    await Bank.ExecuteAsync(scope, """insert into "Accounts" values ('ann', 1)""");
                    return SagaAnswer.Done;
                }
                catch (DbException failure)
                {
                    throw new SagaRefusedException("ann has an account", failure);
                }
            });
            Assert.Equal("ann has an account", answer.Reason);
            Assert.Equal("refused", await bank.ReadStateAsync(call));
        }
    }

    [PostgresFact]
    public async Task A_lasting_conflict_is_an_error()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        var call = Bank.NewCall();
        await Assert.ThrowsAnyAsync<Exception>(
            () => bank.CallAsync(call, () => bank.ExecuteAsync("""update "Accounts" set "Balance" = "Balance" + 1""")));
        Assert.Same(SagaAnswer.Done, await bank.CallAsync(call));
        Assert.Equal("100", await bank.ReadBalanceAsync());
    }
}
