using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;
using Sampan.TestSupport.Clocks;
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
        var time = new FrozenTime();
        await using var app = new TestedBank(bank, services => services.AddSingleton<TimeProvider>(time));
        bank.Services = app.Tester.Services;
        var call = Bank.NewCall();

        // The first attempt ends after 10 seconds, and the fourth one 30 seconds later.
        await Assert.ThrowsAnyAsync<Exception>(() => bank.CallAsync(call, () =>
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return bank.ExecuteAsync("""update "Accounts" set "Balance" = "Balance" + 1""");
        }));

        Assert.Same(SagaAnswer.Done, await bank.CallAsync(call));
        Assert.Equal("74", await bank.ReadBalanceAsync());
    }
}
