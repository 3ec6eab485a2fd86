using System.Data;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: transactional code that looks right is right, or fails loudly.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class MistakeTests(Databases databases)
{
    [Theory]
    [OnDatabases(Only = "Sqlite")]
    public async Task A_check_at_the_beginning_of_a_step_does_not_see_the_effect_of_its_first_call(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var call = Bank.NewCall();

        await app.CallAsync(call, amount: 80);

        Assert.Equal(200, (await app.CallAsync(call, amount: 80)).Status);
        await app.AssertAsync(20, "paid");
    }

    [Theory]
    [OnDatabases(Only = "Sqlite")]
    public async Task The_undo_of_a_refused_step_refunds_nothing(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var call = Bank.NewCall();

        Assert.Equal(422, (await app.CallAsync(call, amount: 500)).Status);
        Assert.Equal(200, (await app.CallAsync(Bank.UndoOf(call), amount: 500)).Status);

        await app.AssertAsync(100);
    }

    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task A_result_that_looks_like_a_failure_is_committed(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        var charge = await app.Tester.Services.GetRequiredService<Transactions<BankContext>>().RunAsync(
            async (BankContext bank, IOutbox outbox) =>
            {
                await bank.Accounts.ExecuteUpdateAsync(set => set.SetProperty(one => one.Balance, 99));
                await outbox.SendAsync("orders", "declined", key: null);
                return new { Succeeded = false, IsSuccess = false };
            });

        Assert.False(charge.Succeeded);
        await app.AssertAsync(99, "declined");
    }

    [Theory]
    [OnDatabases(Only = "Context")]
    public async Task Interceptors_can_send_before_and_after_the_save(Access access)
    {
        await using var app = new TestedBank(
            await databases.CreateAsync(access),
            services => services.ConfigureDbContext<BankContext>(
                (provider, options) => options.AddInterceptors(new Events(provider.GetRequiredService<IOutbox>()))));

        await app.HandleAsync("17");

        await app.AssertAsync(70, "paid", "saving", "saved");
    }

    [Theory]
    [OnDatabases(Only = "Context")]
    public async Task A_commit_by_the_code_is_refused_and_stores_nothing(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        foreach (var end in (Func<BankContext, Task>[])
        [
            bank => bank.Database.CommitTransactionAsync(),
            bank => Record.ExceptionAsync(() => bank.Database.CommitTransactionAsync()),
            bank => bank.Database.RollbackTransactionAsync(),
            bank => bank.Database.CurrentTransaction!.DisposeAsync().AsTask(),
        ])
        {
            app.Code = async one =>
            {
                await one.PayAsync();
                await one.SaveAsync();
                await end(one.Context!);
                await one.AddAsync(500);
                await one.SaveAsync();
                return SagaAnswer.Done;
            };

            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.HandleAsync("17"));

            Assert.Contains("must not commit", failure.Message, StringComparison.Ordinal);
            await app.AssertAsync(100);
        }
    }

    [Theory]
    [OnDatabases("commit")]
    [OnDatabases("rollback")]
    public async Task A_transaction_that_the_code_has_ended_with_SQL_is_an_error(Access access, string statement)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        app.Code = async one =>
        {
            await one.ExecuteAsync(statement);
            return SagaAnswer.Done;
        };

        await Assert.ThrowsAnyAsync<Exception>(() => app.HandleAsync("17"));
    }

    [Theory]
    [OnDatabases(Only = "Postgres")]
    public async Task A_caught_error_that_has_aborted_the_transaction_is_no_success(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var answer = SagaAnswer.Done;
        app.Code = async one =>
        {
            await Assert.ThrowsAnyAsync<DbException>(() => one.ExecuteAsync("select 1 / 0"));
            return answer;
        };

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.CallAsync(Bank.NewCall()));
        Assert.Contains("has aborted the transaction", failure.Message, StringComparison.Ordinal);

        answer = SagaAnswer.Refused("duplicate");
        Assert.Equal(422, (await app.CallAsync(Bank.NewCall())).Status);
    }

    [Theory]
    [OnDatabases(Only = "PostgresContext MariaDbContext MySqlContext")]
    public async Task A_conflict_that_the_code_turns_into_a_refusal_is_retried(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        await app.CallAsync(Bank.NewCall(), amount: 0);
        var meeting = new Meeting();
        app.Code = async one =>
        {
            await one.AddAsync(-30);
            await meeting.JoinAsync();
            return await Record.ExceptionAsync(one.SaveAsync) is null ? SagaAnswer.Done : SagaAnswer.Refused("error");
        };

        var answers = await Task.WhenAll(app.CallAsync(Bank.NewCall()), app.CallAsync(Bank.NewCall()));

        Assert.All(answers, answer => Assert.Equal(200, answer.Status));
        await app.AssertAsync(40, "paid");
    }

    [Theory]
    [OnDatabases(Only = "MariaDbConnection MySqlConnection")]
    public async Task A_caught_deadlock_is_no_success(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        await app.CallAsync(Bank.NewCall(), amount: 0);
        var meeting = new Meeting();
        app.Code = async one =>
        {
            var balance = await one.ReadAsync();
            await meeting.JoinAsync();
            await Record.ExceptionAsync(() => one.WriteAsync(balance - 30));
            return SagaAnswer.Done;
        };

        var failures = await Task.WhenAll(
            Record.ExceptionAsync(() => app.HandleAsync("1")), Record.ExceptionAsync(() => app.HandleAsync("2")));

        Assert.Contains("has aborted", Assert.Single(failures.OfType<Exception>()).Message, StringComparison.Ordinal);
        await app.AssertAsync(70, "paid");
    }

    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task A_refusal_is_rolled_back_even_if_the_code_has_omitted_its_call(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var transactions = app.Tester.Services.GetRequiredService<Transactions<BankContext>>();

        var answer = await transactions.RunAsync(async (Scripted one) =>
        {
            await one.AddAsync(-500);
            await one.SendAsync("paid");
            return SagaAnswer.Refused("not enough money");
        });

        Assert.Equal("not enough money", answer.Reason);
        await app.AssertAsync(100);
        await Assert.ThrowsAsync<SagaRefusedException>(() => transactions.RunAsync(
            (Scripted _) => Task.FromException<SagaAnswer>(new SagaRefusedException("thrown"))));
    }

    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task Calls_that_cannot_join_the_transaction_throw(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        await AssertRefusedAsync("needs a transaction", () => app.Tester.Services.GetRequiredService<IOutbox>()
            .SendAsync("orders", "paid", key: null));
        await AssertRefusedAsync(
            "already running", () => app.RequestAsync(_ => app.RequestAsync(one => one.AddAsync(1))));
        app.Code = one => one.Services.GetRequiredService<Transactions<BankContext>>()
            .RunAsync(one.Call ?? one.Message!.Inbox, (Scripted inner) => inner.PayAsync());
        await AssertRefusedAsync("already running", () => app.CallAsync(Bank.NewCall()));
        await AssertRefusedAsync("already running", () => app.HandleAsync("17"));
        using (new System.Transactions.TransactionScope(System.Transactions.TransactionScopeAsyncFlowOption.Enabled))
        {
            await AssertRefusedAsync("TransactionScope", () => app.RequestAsync(one => one.AddAsync(1)));
        }

        await app.AssertAsync(100);
    }

    [Fact]
    public async Task A_class_that_would_run_without_its_transaction_is_refused()
    {
        var order = new Order("ann", 1);
        await using var missing = new TransactionTester(services => services.AddSingleton<Scripted.Script>()
            .AddScoped<Scripted, Scripted.InContext>());
        await using var transient = new TransactionTester(services => services.AddTransactions<BankContext>()
            .AddDbContext<BankContext>(options => options.UseSqlite(), ServiceLifetime.Transient));
        await using var circular = new TransactionTester(
            services => services.AddTransactions(provider => provider.GetRequiredService<SqliteConnection>()));

        await AssertRefusedAsync("was not called", () => missing.HandleAsync<Order, Scripted.InContext>(order));
        await AssertRefusedAsync("without a transaction", () => missing.HandleAsync<Order, Scripted>(order));
        await AssertRefusedAsync("Mark the class", () => missing.CallStepAsync<Order, Scripted>(order, Bank.NewCall()));
        await AssertRefusedAsync("must be Scoped", () => transient.HandleAsync<Order, Scripted.InContext>(order));
        await AssertRefusedAsync("with the data source", () => circular.Services
            .GetRequiredService<Transactions<SqliteConnection>>().RunAsync((IOutbox _) => Task.CompletedTask));
    }

    [Theory]
    [OnDatabases(Only = "PostgresContext")]
    public async Task The_most_specific_isolation_level_applies(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var transactions = app.Tester.Services.GetRequiredService<Transactions<BankContext>>();

        Assert.Equal(
            [IsolationLevel.Serializable, IsolationLevel.ReadCommitted, IsolationLevel.RepeatableRead],
            (List<IsolationLevel>)
            [
                await transactions.RunAsync((DbTransaction one) => Task.FromResult(one.IsolationLevel)),
                await transactions.RunAsync((Locking one) => one.ReadAsync()),
                await transactions.WithIsolation(IsolationLevel.RepeatableRead)
                    .RunAsync((Locking one) => one.ReadAsync()),
            ]);
        await Assert.ThrowsAsync<ArgumentException>(() => transactions.WithIsolation(IsolationLevel.ReadUncommitted)
            .RunAsync((Locking one) => one.ReadAsync()));
    }

    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task Two_classes_with_one_name_cannot_be_sent_to_one_topic(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        await app.RequestAsync(one => one.Outbox.SendAsync("payments", new Order("ann", 1), key: null));
        await app.RequestAsync(one => one.Outbox.SendAsync("others", new Renamed("ann", 2), key: null));

        await AssertRefusedAsync("[MessageType", () => app.RequestAsync(
            one => one.Outbox.SendAsync("payments", new Renamed("ann", 3), key: null)));
        Assert.Equal(new Order("ann", 2), Assert.Single(app.Tester.Sent<Order>("others")).Value);
    }

    // Only the application knows what its results and IDs mean. The manual names these limits.
    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task Nothing_guesses_about_dropped_results_reloads_or_shared_IDs(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        // A handler that ignores its own refusal is done, and so is every later message with its ID.
        await app.HandleAsync("17", amount: 500);
        await app.HandleAsync("17", amount: 30);
        await app.AssertAsync(100);

        await app.RequestAsync(async one =>
        {
            await one.AddAsync(-30);
            await one.SendAsync("paid");
            await one.Context!.Entry(one.Context.Accounts.Local.Single()).ReloadAsync();
        });
        await app.AssertAsync(100, "paid");
    }

    [Fact]
    public void A_step_without_an_answer_does_not_compile() => Assert.All(
        typeof(IConfirmableStep<Order>).GetInterfaces().Append(typeof(IConfirmableStep<Order>))
            .SelectMany(step => step.GetMethods()),
        method => Assert.Equal(typeof(Task<SagaAnswer>), method.ReturnType));

    private static async Task AssertRefusedAsync(string text, Func<Task> call) => Assert.Contains(
        text, (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message, StringComparison.Ordinal);

    [MessageType("Order")]
    private sealed record Renamed(string Customer, int Number);

    [Transactional<BankContext>(Isolation = IsolationLevel.ReadCommitted)]
    private sealed class Locking(DbTransaction transaction)
    {
        public Task<IsolationLevel> ReadAsync() => Task.FromResult(transaction.IsolationLevel);
    }

    private sealed class Events(IOutbox outbox) : SaveChangesInterceptor
    {
        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            await outbox.SendAsync("orders", "saving", key: null);
            return result;
        }

        public override async ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default)
        {
            await outbox.SendAsync("orders", "saved", key: null);
            return result;
        }
    }
}
