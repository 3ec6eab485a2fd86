using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Transactional;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: a call takes effect once, with its messages, or not at all.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class LoopTests(Databases databases)
{
    private const string Servers = "Postgres MariaDb MySql";

    [Fact]
    public void Each_end_of_an_attempt_has_one_consequence()
    {
        // The first attempt, then many attempts in a short time, and then a few attempts in a long time.
        (int Retries, TimeSpan Time)[] moments =
            [(0, TimeSpan.Zero), (29, TimeSpan.Zero), (3, TimeSpan.FromSeconds(30))];
        var table =
            from end in Enum.GetValues<AttemptPlan.End>()
            let kinds =
                from kind in Enum.GetValues<AttemptPlan.Kind>()
                let steps = moments.Select(one => AttemptPlan.After(kind, end, one.Retries, one.Time)).ToList()
                select string.Join('/', steps.Distinct().Count() == 1 ? steps.Take(1) : steps)
            select $"{end}: {string.Join(' ', kinds.Distinct().Count() == 1 ? kinds.Take(1) : kinds)}";

        // The columns are a request, a step that can be refused, and a call that is retried until it succeeds.
        Assert.Equal(
            [
                "Committed: Answer",
                "Refused: Throw StoreRefusal Answer",
                "Conflict: PauseAndRetry/PauseAndRetry/Throw",
                "Failed: Throw",
                "InDoubt: ThrowInDoubt Throw Throw",
                "Stale: Retry/Throw/Retry",
            ],
            table);
    }

    [Theory]
    [OnDatabases]
    public async Task Duplicates_of_a_step_its_undo_and_a_message_have_no_effect(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var call = Bank.NewCall();

        Assert.Equal((200, 200), ((await app.CallAsync(call)).Status, (await app.CallAsync(call)).Status));
        await app.AssertAsync(70, "paid");
        await app.CallAsync(Bank.UndoOf(call));
        await app.CallAsync(Bank.UndoOf(call));
        Assert.Equal(422, (await app.CallAsync(call)).Status);
        await app.AssertAsync(100, "paid");
        await app.HandleAsync("17");
        await app.HandleAsync("17");
        await app.AssertAsync(70, "paid", "paid");

        // The step, the message and the message's type.
        Assert.Equal("3", await app.Bank.ReadAsync("select count(*) from sampan_inbox"));
    }

    [Theory]
    [OnDatabases]
    public async Task An_early_undo_stops_its_step_and_a_confirmation_stops_the_undo(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var (late, confirmed) = (Bank.NewCall(), Bank.NewCall());

        Assert.Equal(200, (await app.CallAsync(Bank.UndoOf(late))).Status);
        Assert.Equal(422, (await app.CallAsync(late)).Status);
        await app.CallAsync(confirmed);
        await app.CallAsync(new SagaCall(confirmed.Saga, "withdraw.confirm", isFinal: true));
        Assert.Equal(422, (await app.CallAsync(Bank.UndoOf(confirmed))).Status);

        await app.AssertAsync(70, "paid", "confirmed");
    }

    [Theory]
    [OnDatabases(true)]
    [OnDatabases(false)]
    public async Task A_refusal_rolls_back_and_is_stored_unless_the_call_must_succeed(Access access, bool throws)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var (refusable, final) = (Bank.NewCall(), Bank.NewCall(isFinal: true));
        app.Code = async one =>
        {
            await one.Services.GetRequiredService<MessageSender>()
                .SendAsync("orders", "credit", key: null, CancellationToken.None);
            await one.AddAsync(500);
            await one.SaveAsync();
            return throws ? throw new SagaRefusedException("no money") : SagaAnswer.Refused("no money");
        };

        Assert.Equal("no money", (await app.CallAsync(refusable)).Reason);
        Assert.Equal("no money", (await app.CallAsync(final)).Reason);
        await app.AssertAsync(100);

        app.Code = one => one.PayAsync();
        Assert.Equal((422, 200), ((await app.CallAsync(refusable)).Status, (await app.CallAsync(final)).Status));
        await app.AssertAsync(70, "paid");
    }

    [Theory]
    [OnDatabases]
    public async Task An_exception_rolls_back_a_handler_and_a_request(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        Exception failure = new TimeoutException();
        app.Code = async one =>
        {
            await one.AddAsync(-30);
            await one.SaveAsync();
            await one.SendAsync("paid");
            throw failure;
        };

        await Assert.ThrowsAsync<TimeoutException>(() => app.RequestAsync(app.Code));
        await Assert.ThrowsAsync<TimeoutException>(() => app.HandleAsync("17"));
        failure = new SagaRefusedException("no money");
        await Assert.ThrowsAsync<SagaRefusedException>(() => app.RequestAsync(app.Code));
        await Assert.ThrowsAsync<RejectedMessageException>(() => app.HandleAsync("17"));
        await app.AssertAsync(100);

        app.Code = one => one.PayAsync();
        await app.HandleAsync("17");
        await app.AssertAsync(70, "paid");
    }

    [Theory]
    [OnDatabases]
    public async Task A_duplicate_gets_the_first_result_and_constructs_nothing(Access access)
    {
        var calls = 0;
        await using var app = new TestedBank(await databases.CreateAsync(access));
        app.Code = _ => Task.FromResult(SagaAnswer.DoneWith(new Order("ticket", ++calls)));
        var call = Bank.NewCall();

        var answers = new[] { await app.CallAsync(call), await app.CallAsync(call) };

        Assert.All(answers, one => Assert.Equal("""{"customer":"ticket","number":1}""", one.WriteResult!(null)));
        Assert.Equal(1, calls);
    }

    [Theory]
    [OnDatabases(Only = Servers)]
    public async Task A_conflict_repeats_the_code_with_new_services_and_a_new_input(Access access)
    {
        await using var app = new TestedBank(
            await databases.CreateAsync(access), services => services.AddScoped<List<string>>(_ => []));
        await app.CallAsync(Bank.NewCall(), amount: 0);
        var meeting = new Meeting();
        HashSet<Order> inputs = new(ReferenceEqualityComparer.Instance);
        app.Code = async one =>
        {
            var events = one.Services.GetRequiredService<List<string>>();
            events.Add("credit");
            var balance = await one.ReadAsync();
            lock (inputs)
            {
                inputs.Add(one.Input);
            }

            await meeting.JoinAsync();
            await one.WriteAsync(balance - 30);
            await one.SaveAsync();
            await Task.WhenAll(events.Select(text => one.SendAsync(text)));
            return SagaAnswer.Done;
        };

        await Task.WhenAll(app.CallAsync(Bank.NewCall()), app.HandleAsync("17"));

        await app.AssertAsync(40, "paid", "credit", "credit");
        Assert.InRange(meeting.Count, 3, 30);
        Assert.Equal(meeting.Count, inputs.Count);
    }

    [Theory]
    [OnDatabases(IsolationLevel.Serializable, Only = Servers)]
    [OnDatabases(IsolationLevel.ReadCommitted, Only = Servers)]
    public async Task A_ledger_that_locks_its_account_is_not_overdrawn(Access access, IsolationLevel level)
    {
        await using var app = new TestedBank(
            await databases.CreateAsync(access), configure: options => options.Isolation = level);
        await app.Bank.ExecuteAsync("create table entries (amount int); insert into entries values (100)");
        await app.CallAsync(Bank.NewCall(), amount: 0);
        var meeting = new Meeting();
        app.Code = async one =>
        {
            Assert.Equal(level, one.Transaction.IsolationLevel);
            await meeting.JoinAsync();
            await one.ExecuteAsync("""select 1 from "Accounts" for update""");
            if ($"{await one.ExecuteAsync("select sum(amount) from entries")}" is not "100")
            {
                return SagaAnswer.Refused("no money");
            }

            await one.ExecuteAsync("insert into entries values (-80)");
            return SagaAnswer.Done;
        };

        var answers = await Task.WhenAll(app.CallAsync(Bank.NewCall()), app.CallAsync(Bank.NewCall()));

        Assert.Equal([200, 422], answers.Select(answer => answer.Status).Order());
        Assert.Equal("20", await app.Bank.ReadAsync("select sum(amount) from entries"));
    }

    [Theory]
    [OnDatabases]
    public async Task Of_64_payments_from_one_account_each_is_paid_or_refused(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var one = new TestedBank(bank);
        await using var other = new TestedBank(bank);
        var second = access >= Access.SqliteConnection ? one : other;

        var answers = await Task.WhenAll(
            Enumerable.Range(0, 64).Select(i => (i % 2 == 0 ? one : second).CallAsync(Bank.NewCall(), amount: 2)));

        Assert.Equal((50, 14), (answers.Count(answer => answer.Status == 200), answers.Count(no => no.Status == 422)));
        Assert.Equal(50, one.Sent.Count + other.Sent.Count);
        await one.AssertAsync(0, [.. one.Sent]);
    }

    [Theory]
    [OnDatabases]
    public async Task A_rollback_to_a_savepoint_discards_the_later_messages(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        await app.RequestAsync(async one =>
        {
            await one.Transaction.SaveAsync("first");
            await one.SendAsync("lost");
            await one.Transaction.RollbackAsync("first");
            await one.SendAsync("kept");
            await one.ExecuteAsync("savepoint released");
            await one.SendAsync("also kept");
            await one.ExecuteAsync("release savepoint released");
            await one.ExecuteAsync("savepoint last");
            await one.SendAsync("lost");
            await one.SendAsync("lost");
            await one.ExecuteAsync("rollback to savepoint last");
        });

        await app.AssertAsync(100, "kept", "also kept");
    }

    [Theory]
    [OnDatabases(Only = Servers)]
    public async Task A_send_during_a_query_fails_the_transaction_even_if_the_code_ignores_it(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.RequestAsync(async one =>
        {
            await one.AddAsync(-30);
            await using var command = one.Transaction.Connection!.CreateCommand();
            command.Transaction = one.Transaction;
            command.CommandText = """select * from "Accounts" """;
            await using var reader = await command.ExecuteReaderAsync();
            _ = one.SendAsync("paid");
        }));

        Assert.Contains("ToListAsync", failure.Message, StringComparison.Ordinal);
        await app.AssertAsync(100);
    }

    [Theory]
    [OnDatabases(true, Only = "Sqlite")]
    [OnDatabases(false, Only = "Sqlite")]
    public async Task A_task_that_outlives_its_transaction_sends_only_after_a_commit(Access access, bool commits)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        var ended = new TaskCompletionSource();
        var late = Task.CompletedTask;
        app.Code = one =>
        {
            late = SendLaterAsync(one.Services.GetRequiredService<MessageSender>());
            return Task.FromResult(commits ? SagaAnswer.Done : SagaAnswer.Refused("no"));
        };

        await app.CallAsync(Bank.NewCall());
        ended.SetResult();

        Assert.Equal(commits, await Record.ExceptionAsync(() => late) is null);
        await app.AssertAsync(100, commits ? ["late"] : []);

        async Task SendLaterAsync(MessageSender sender)
        {
            await ended.Task;
            await sender.SendAsync("orders", "late", key: null, CancellationToken.None);
        }
    }

    [Theory]
    [OnDatabases(false, Only = "PostgresContext")]
    [OnDatabases(true, Only = "PostgresContext")]
    public async Task A_lost_commit_is_retried_only_behind_the_inbox(Access access, bool isCommitted)
    {
        var bank = await databases.CreateAsync(access);
        await bank.ExecuteAsync(SqlDialect.Postgres.CreateInboxSql);
        await using var step = Create();
        await using var request = Create();

        Assert.Equal(200, (await step.CallAsync(Bank.NewCall())).Status);
        await Assert.ThrowsAsync<System.Transactions.TransactionInDoubtException>(
            () => request.RequestAsync(one => one.AddAsync(-5)));

        Assert.Equal(isCommitted ? "65" : "70", await bank.ReadBalanceAsync());

        TestedBank Create() => new(
            bank,
            services => services.ConfigureDbContext<BankContext>(
                options => options.AddInterceptors(new FailingCommit(isCommitted))),
            retries: true);
    }

    [Theory]
    [OnDatabases(Only = "Sqlite")]
    public async Task A_canceled_request_does_not_commit(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        using var stop = new CancellationTokenSource();
        var services = app.Tester.Services;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => app.Bank.HasContext
            ? services.GetRequiredService<Transactions<BankContext>>().RunAsync<Scripted>(PayAsync, stop.Token)
            : services.GetRequiredService<Transactions<DbConnection>>().RunAsync<Scripted>(PayAsync, stop.Token));

        await app.AssertAsync(100);

        async Task PayAsync(Scripted one)
        {
            await one.AddAsync(-30);
            await one.SaveAsync();
            await stop.CancelAsync();
        }
    }
}
