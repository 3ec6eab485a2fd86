using System.ComponentModel;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: a context that is used again after a failure stores exactly the messages of its commits.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class OutboxRetryTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    // A digit sends a message, and k one with another key. The other steps are in StepAsync.
    [Theory]
    [InlineData("begin add save 1 dispose begin add save 2 save commit", "2")]
    [InlineData("begin 1 rollback add save", "")]
    [InlineData("1 begin 2 rollback save", "1")]
    [InlineData("begin 1 commit save", "1")]
    [InlineData("begin 1 mark 2 back save commit", "1")]
    [InlineData("debit 1 conflict reload debit 2 save", "2")]
    [InlineData("debit 1 conflict reload debit save", "1")]
    [InlineData("begin debit 1 conflict dispose begin reload debit k save commit", "k")]
    [InlineData("debit 1 fail save", "1")]
    [InlineData("debit 1 fail 2 save", "2")]
    [InlineData("add begin 1 fail dispose begin 2 save commit", "2")]
    [InlineData("add begin 1 fail dispose begin fail dispose begin save commit", "1")]
    [InlineData("begin add save debit 1 fail dispose refused", "")]
    [InlineData("begin add 1 fail dispose begin add 2 refused commit", "")]
    [InlineData("begin add k debit 1 conflict rollback begin reload debit 2 refused commit", "")]
    [InlineData("begin add 1 rollback refused refused clear 2 save", "2")]
    [InlineData("begin mark 1 mark 2 back save commit", "1", true)]
    [InlineData("begin add save 1 debit conflict reload save commit", "1", true)]
    [InlineData("add debit 1 conflict reload add debit 2 save", "1 2", true)]
    [InlineData("debit 1 conflict debit 2 save", "1 2", true)]
    [InlineData("debit 1 fail add k save", "1 k", true)]
    [InlineData("1 begin dispose 2 begin save commit", "1 2", true)]
    [InlineData("join mark add save 1 back save commit", "")]
    [InlineData("join 1 mark 2 back save commit", "1")]
    [InlineData("join add save 1 rollback 2 save", "2")]
    [InlineData("join 1 commit save", "1")]
    [InlineData("join mark add 1 back save commit", "1", true)]
    public async Task A_message_is_discarded_only_if_its_changes_are(string steps, string expected, bool warns = false)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var app = Create(bank, defaults: null);
        using var log = new LogLines();
        app.GetRequiredService<ILoggerFactory>().AddProvider(log);

        await RunAsync(app, steps);

        Assert.Equal(expected, string.Join(' ', (await OutboxApp.TakeAsync(bank)).Select(one => one.Text)));
        Assert.Equal(warns, log.All.Any(line => line.Contains("may no longer match", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("debit 1 conflict reload refused refused clear 2 save", "2")]
    [InlineData("debit 1 add k conflict reload refused", "")]
    [InlineData("debit 1 conflict reload add refused", "")]
    [InlineData("debit 1 conflict reload debit refused", "")]
    [InlineData("1 begin dispose 2 begin refused", "")]
    [InlineData("1 begin rollback k begin refused", "")]
    [InlineData("1 error 2 refused", "")]
    [InlineData("join mark add 1 back refused", "")]
    [InlineData("join 1 dispose refused", "")]
    [InlineData("begin 1 uncommitted save commit", "1")]
    [InlineData("join 1 uncommitted clear commit", "")]
    [InlineData("1 begin uncommitted", "")]
    [InlineData("begin add save 1 debit conflict uncommitted", "")]
    [InlineData("1 begin store dispose begin uncommitted store commit", "1")]
    [InlineData("1 begin 2 dispose begin 3 save commit", "1 3")]
    [InlineData("begin dispose 1 2 save", "1 2")]
    [InlineData("begin mark 1 back commit", "")]
    [InlineData("debit 1 fail save", "1")]
    [InlineData("debit 1 conflict reload debit 2 save", "2")]
    [InlineData("debit 1 conflict yield add refused", "")]
    [InlineData("debit 1 conflict yield debit save", "1")]
    [InlineData("1 begin rollback add refused", "")]
    [InlineData("begin debit 1 save dispose begin 2 refused", "")]
    [InlineData("begin debit save rollback begin debit save 2 refused", "")]
    [InlineData("begin debit 1 save dispose begin reload debit 2 save commit", "2")]
    [InlineData("begin debit 1 save rollback 2 save", "2")]
    [InlineData("begin debit 1 save commit begin debit 2 save commit", "1 2")]
    public async Task The_defaults_of_0_3_refuse_what_is_doubtful_and_nothing_else(string steps, string expected)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var app = Create(bank, "0.3");

        await RunAsync(app, steps);

        Assert.Equal(expected, string.Join(' ', (await OutboxApp.TakeAsync(bank)).Select(one => one.Text)));
    }

    [Theory]
    [InlineData("begin 1 store dispose begin store uncommitted", "")]
    [InlineData("1 begin save dispose begin dispose begin save uncommitted", "")]
    [InlineData("begin 1 save dispose begin 2 save commit", "2")]
    [InlineData("begin 1 save dispose clear begin commit", "")]
    [InlineData("begin add 1 save dispose begin commit", "")]
    [InlineData("begin add 1 save dispose clear begin add save commit", "")]
    [InlineData("add begin 1 save dispose begin 2 save uncommitted", "")]
    [InlineData("begin debit 1 save dispose clear begin attach debit save uncommitted", "")]
    [InlineData("begin debit 1 save dispose begin uncommitted", "")]
    public async Task The_retry_of_an_execution_strategy_cannot_forget_its_message(string steps, string expected)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var app = Create(bank, "0.3");

        await app.UseAsync(context => new Strategy(context).ExecuteAsync(() => RunAsync(context, steps)));

        Assert.Equal(expected, string.Join(' ', (await OutboxApp.TakeAsync(bank)).Select(one => one.Text)));
    }

    [Theory]
    [InlineData("debit save 1", true)]
    [InlineData("1 save 2 clear begin 3 dispose", false)]
    public async Task A_message_that_is_never_saved_is_reported(string steps, bool warns)
    {
        await using var app = Create(await databases.CreateAsync(Access.SqliteContext), defaults: null);
        using var log = new LogLines();
        app.GetRequiredService<ILoggerFactory>().AddProvider(log);

        await RunAsync(app, steps);

        Assert.Equal(warns, log.All.Any(line => line.Contains("ended before SaveChanges", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task With_the_defaults_of_0_3_a_refusal_is_committed_without_the_message_of_its_work()
    {
        var (bank, call) = (await databases.CreateAsync(Access.SqliteContext), Bank.NewCall());
        await using var app = Create(bank, "0.3");

        await app.UseAsync(context => Record.ExceptionAsync(() => call.RunOnceAsync(context, () =>
        {
            context.Send("paid");
            throw new SagaRefusedException("empty");
        })));

        Assert.Equal("refused", await bank.ReadStateAsync(call));
        Assert.Empty(await OutboxApp.TakeAsync(bank));
    }

    [Theory]
    [OnDatabases]
    public async Task With_the_defaults_of_0_3_random_mistakes_store_the_committed_messages_or_throw(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await bank.ExecuteAsync("create table facts (number int)");
        Assert.Empty(await OutboxApp.TakeAsync(bank));
        await using var app = Create(bank, "0.3");
        var (refusals, messages) = (0, 0);
        for (var seed = 0; seed < FuzzCount.Or(60); seed++)
        {
            var steps = Draw(new Prng(((ulong)seed * 6) + (ulong)access), hasMistakes: true);
            if (await Record.ExceptionAsync(() => RunAsync(app, steps)) is { } refusal)
            {
                Assert.Contains("ChangeTracker.Clear()", refusal.GetBaseException().Message, StringComparison.Ordinal);
                refusals++;
            }

            messages += await CompareAsync(bank, steps);
        }

        Assert.True(refusals > 0 && messages > 0);
    }

    [Fact]
    public void An_entity_without_original_values_can_be_read()
    {
        using var context = new ShapesContext();
        var entry = context.Attach(new Notifying { Id = 1, Balance = 5 });
        entry.State = EntityState.Modified;

        Assert.Equal([1, 5], Outbox.FailedAttempt.ReadOriginals(entry));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replaced_value_object_is_stale_after_a_rollback_until_it_is_detached(bool isKept)
    {
        using var context = new ShapesContext();
        var saves = new Outbox.RolledBackSaves(context);
        var wallet = context.Attach(new Wallet { Id = 1, Cash = new(100) }).Entity;
        wallet.Cash = new(70);
        context.ChangeTracker.DetectChanges();
        var onAccepted = saves.OnSaving();
        context.ChangeTracker.AcceptAllChanges();
        onAccepted();

        context.ChangeTracker.Entries().Where(_ => !isKept).ToList().ForEach(one => one.State = EntityState.Detached);
        saves.OnBegun();
        saves.OnSaving();

        Assert.Equal(isKept, saves.IsStale);
    }

    [Fact]
    public async Task A_message_stays_when_its_context_leaves_a_shared_transaction()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var app = OutboxApp.Create(queue, bank);

        await app.UseAsync(async context =>
        {
            await context.Database.OpenConnectionAsync();
            await using var shared = await context.Database.GetDbConnection().BeginTransactionAsync();
            foreach (var step in (string[])["1", "save"])
            {
                await using var joined = await context.Database.UseTransactionAsync(shared);
                await RunAsync(context, step);
            }

            await shared.CommitAsync();
        });

        Assert.Single(await OutboxApp.TakeAsync(bank));
    }

    // The database is the judge: each message has a row in the table of the application, with the same fate.
    [Theory]
    [OnDatabases]
    public async Task Random_saves_savepoints_rollbacks_and_retries_store_the_committed_messages(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await bank.ExecuteAsync("create table facts (number int)");
        Assert.Empty(await OutboxApp.TakeAsync(bank));
        await using var app = OutboxApp.Create(queue, bank);
        for (var seed = 0; seed < FuzzCount.Or(15); seed++)
        {
            var steps = Draw(new Prng(((ulong)seed * 6) + (ulong)access));
            await app.UseAsync(context => RunAsync(context, steps));
            await CompareAsync(bank, steps);
        }
    }

    [Fact]
    public async Task Equal_messages_that_one_call_sends_for_several_tenants_have_different_IDs()
    {
        var ids = new List<string>();
        var call = Bank.NewCall();
        foreach (var tenant in (string[])["acme", "bolt"])
        {
            var bank = await databases.CreateAsync(Access.SqliteContext);
            await using var app = OutboxApp.Create(queue, bank);
            using var entered = app.GetRequiredService<CurrentTenant>().Enter(tenant);
            call.Attempts = app.GetRequiredService<Inbox.InboxAttempts>();
            await app.UseAsync(context => call.RunOnceAsync(context, () => RunAsync(context, "1")));
            ids.Add(Assert.Single(await OutboxApp.TakeAsync(bank)).Id);
        }

        Assert.Distinct(ids);
    }

    private static async Task<int> CompareAsync(Bank bank, string steps)
    {
        await using var context = bank.CreateContext();
        var facts = await context.Database.SqlQueryRaw<int>("select number from facts").ToListAsync();
        var sent = string.Join(' ', (await OutboxApp.TakeAsync(bank)).Select(one => one.Text));
        Assert.True(string.Join(' ', facts.Order()) == sent, $"[{sent}] for [{string.Join(' ', facts)}] after {steps}");
        return await bank.ExecuteAsync("delete from facts");
    }

    private static string Draw(Prng prng, bool hasMistakes = false)
    {
        var number = 0;
        return string.Join(' ', Enumerable.Range(0, 5).Select(_ => (hasMistakes ? prng.NextBelow(12) : -1) switch
        {
            0 => $"debit {++number} conflict reload {Pick("save", "add save", "debit save")}",
            1 => $"begin debit {++number} add +{++number} conflict reload save commit",
            2 => $"{++number} {Pick("begin", "join")} {Pick("dispose", "rollback")} "
                + $"{number} begin ={number} save commit",
            3 => $"{Pick("begin", "join")} {Work(canMark: true)} commit",
            var kind => $"{(kind > 7 ? "join" : "begin")} {Work(canMark: true)} "
                + Pick("save commit", "save commit", "rollback", "dispose"),
        }));

        string Pick(params string[] choices) => choices[prng.NextBelow(choices.Length)];

        string Work(bool canMark) => string.Join(' ', Enumerable.Range(0, prng.NextBetween(1, 4)).Select(_ =>
            prng.NextBelow(canMark ? 7 : 5) switch
            {
                0 => "add save",
                1 => $"save debit {++number} conflict reload debit +{++number} save",
                2 => $"save debit {++number} conflict clear attach",
                3 => $"debit +{++number} conflict reload debit save",
                4 => $"+{++number}",
                _ => $"save mark {Work(canMark: false)} {Pick("back", "back", "save")}",
            }));
    }

    // After "join", a context without an outbox controls the transaction.
    private static async Task RunAsync(ServiceProvider app, string steps)
    {
        await using var scope = app.CreateAsyncScope();
        var context = scope.ServiceProvider.GetRequiredService<BankContext>();
        var other = scope.ServiceProvider.GetRequiredService<OtherContext>();
        other.Database.SetDbConnection(context.Database.GetDbConnection());
        var ann = await context.Accounts.SingleAsync(one => one.Owner == "ann");
        foreach (var step in steps.Split(' '))
        {
            var isShared = step is "join" || (other.Database.CurrentTransaction is not null
                && step is "commit" or "uncommitted" or "rollback" or "dispose" or "mark" or "back");
            await StepAsync(isShared ? other : context, ann, step);
            if (isShared)
            {
                await context.Database.UseTransactionAsync(other.Database.CurrentTransaction?.GetDbTransaction());
            }
        }
    }

    private static async Task RunAsync(BankContext context, string steps)
    {
        var ann = await context.Accounts.SingleAsync(one => one.Owner == "ann");
        foreach (var step in steps.Split(' '))
        {
            await StepAsync(context, ann, step);
        }
    }

    private static Task StepAsync(DbContext context, Account ann, string step) => step switch
    {
        "begin" or "join" => context.Database.BeginTransactionAsync(),
        "commit" => context.Database.CommitTransactionAsync(),
        "rollback" => context.Database.RollbackTransactionAsync(),
        "dispose" => Do(() => context.Database.CurrentTransaction?.Dispose()),
        "mark" => Do(() => context.Database.CurrentTransaction?.CreateSavepoint("mark")),
        "back" => Do(() => context.Database.CurrentTransaction?.RollbackToSavepoint("mark")),
        "add" => Do(() => context.Add(new Account { Owner = $"{Guid.NewGuid()}" })),
        "debit" => Do(() => ann.Balance--),
        "reload" => context.Entry(ann).ReloadAsync(),
        "yield" => Do(() => context.Entry(ann).CurrentValues.SetValues(context.Entry(ann).OriginalValues)),
        "attach" => Do(() => context.Attach(ann)),
        "clear" => Do(context.ChangeTracker.Clear),
        "save" => context.SaveChangesAsync(),
        "store" => context.SaveChangesAsync(acceptAllChangesOnSuccess: false),
        "error" => Assert.ThrowsAnyAsync<Exception>(() => context.Database.ExecuteSqlRawAsync("wrong")),
        "uncommitted" => Assert.ThrowsAsync<InvalidOperationException>(() => context.Database.CommitTransactionAsync()),
        "refused" => Assert.ThrowsAsync<InvalidOperationException>(() => context.SaveChangesAsync()),
        "conflict" => FailAsync<DbUpdateConcurrencyException>(
            context,
            """update "Accounts" set "Owner" = 'away' where "Owner" = 'ann'""",
            """update "Accounts" set "Owner" = 'ann' where "Owner" = 'away'"""),
        "fail" => FailAsync<DbUpdateException>(
            context, "alter table Accounts rename to away", "alter table away rename to Accounts"),
        ['+', .. var number] => Task.WhenAll(Do(() => context.Send(number)), StepAsync(context, ann, $"={number}")),
        ['=', .. var number] =>
            context.Database.ExecuteSqlAsync($"insert into facts values ({int.Parse(number, provider: null)})"),
        _ => Do(() => context.Send(step, key: step is "k" ? "other" : "ann")),
    };

    private static async Task FailAsync<TException>(DbContext context, string damage, string repair)
        where TException : Exception
    {
        await context.Database.ExecuteSqlRawAsync(damage);
        var saving = context.SaveChangesAsync();
        await Record.ExceptionAsync(() => saving);
        await context.Database.ExecuteSqlRawAsync(repair);
        await Assert.ThrowsAsync<TException>(() => saving);
    }

    private static Task Do(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    private ServiceProvider Create(Bank bank, string? defaults) => OutboxApp.Add(queue, defaults)
        .AddDbContextPool<BankContext>(options => OutboxApp.Configure(options, bank))
        .AddDbContext<OtherContext>(options => OutboxApp.Configure(options, bank)).BuildServiceProvider();

    private sealed class ShapesContext : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseSqlite()
            .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.Entity<Notifying>()
                .HasChangeTrackingStrategy(ChangeTrackingStrategy.ChangingAndChangedNotifications);
            modelBuilder.Entity<Wallet>().OwnsOne(wallet => wallet.Cash);
            modelBuilder.Entity<Wallet>().OwnsOne(wallet => wallet.Limit);
        }
    }

    private sealed record Money(int Amount);

    private sealed class Wallet
    {
        public int Id { get; set; }

        public Money? Cash { get; set; }

        public Money? Limit { get; set; }
    }

    private sealed class Notifying : INotifyPropertyChanging, INotifyPropertyChanged
    {
        public event PropertyChangingEventHandler? PropertyChanging { add { } remove { } }

        public event PropertyChangedEventHandler? PropertyChanged { add { } remove { } }

        public int Id { get; set; }

        public int Balance { get; set; }
    }

    private sealed class Strategy(DbContext context) : ExecutionStrategy(context, maxRetryCount: 1, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }

    private sealed class OtherContext(DbContextOptions<OtherContext> options) : DbContext(options);
}
