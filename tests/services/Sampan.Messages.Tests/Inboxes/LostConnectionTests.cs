using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;
using Sampan.TestSupport.Levels;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>The connection is lost, and the execution strategy of the context repeats the call.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class LostConnectionTests(Databases databases)
{
    private int _runs;

    [PostgresFact]
    public async Task Before_the_commit_the_work_runs_again()
    {
        Assert.Equal("70", await RunAsync(isCommitted: false, retries: true));
        Assert.Equal(2, _runs);
    }

    [PostgresFact]
    public async Task After_the_commit_the_work_does_not_run_again()
    {
        Assert.Equal("70", await RunAsync(isCommitted: true, retries: true));
        Assert.Equal(1, _runs);
    }

    [PostgresFact]
    public async Task Without_retries_the_next_call_finds_the_commit()
    {
        await Assert.ThrowsAsync<NpgsqlException>(() => RunAsync(isCommitted: true, retries: false));
        Assert.Equal(1, _runs);
    }

    [PostgresFact]
    public async Task An_undo_is_repeated_too()
    {
        foreach (var isCommitted in new[] { false, true })
        {
            var bank = await databases.CreateAsync(Access.PostgresContext);
            var call = Bank.NewCall();
            await bank.CallAsync(call);
            await using var failing = Fail(bank, isCommitted, retries: true);
            Assert.Same(SagaAnswer.Done, await bank.CallAsync(Bank.UndoOf(call)));
            Assert.Equal("100", await bank.ReadBalanceAsync());
        }
    }

    private static TestedBank Fail(Bank bank, bool isCommitted, bool retries)
    {
        var app = new TestedBank(
            bank,
            services => services.ConfigureDbContext<BankContext>(
                options => options.AddInterceptors(new FailingCommit(isCommitted))),
            retries: retries);
        bank.Services = app.Tester.Services;
        return app;
    }

    private async Task<string?> RunAsync(bool isCommitted, bool retries)
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        var call = Bank.NewCall();
        await bank.ExecuteAsync(SqlDialect.Postgres.CreateInboxSql);
        await using var failing = Fail(bank, isCommitted, retries);
        try
        {
            Assert.Same(SagaAnswer.Done, await bank.CallAsync(call, CountAsync));
        }
        finally
        {
            Assert.Same(SagaAnswer.Done, await bank.CallAsync(call, CountAsync));
            Assert.Equal("70", await bank.ReadBalanceAsync());
        }

        return await bank.ReadBalanceAsync();
    }

    private Task CountAsync()
    {
        _runs++;
        return Task.CompletedTask;
    }
}
