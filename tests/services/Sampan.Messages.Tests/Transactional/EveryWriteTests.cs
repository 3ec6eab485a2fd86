extern alias store;

using System.Data.Common;
using System.Globalization;
using Medallion.Threading;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Quartz;
using Sampan.Messages.Tests.Fixture;
using Sampan.TestSupport;
using KeyTransaction = store::Sampan.KeyTransaction;
using KeyValueStore = store::Sampan.KeyValueStore;
using KeyWrite = store::Sampan.KeyWrite;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: in each kind of transaction, each call that writes joins the transaction or throws.</summary>
[Trait("Level", "Slow")]
public sealed class EveryWriteTests(SharedQueue queue) : IClassFixture<SharedQueue>, IDisposable
{
    private const string Outside = nameof(CurrentTransaction.Suppress);

    // What each call does in the kinds of transaction, in their order: J joins, and T throws.
    private static readonly Dictionary<string, string> _table = new(StringComparer.Ordinal)
    {
        ["MessageSender"] = "JJJJT",
        ["IOutbox"] = "JJJJT",
        ["NamedMessage"] = "JJJJT",
        ["MessageOutbox"] = "TTTTT",
        ["SagaStart"] = "JJJJT",
        ["SagaRun"] = "TTTTT",
        ["Put"] = "TTTTT",
        ["Write"] = "TTTTT",
        ["DeletePrefix"] = "TTTTT",
        ["PutOfSecondClient"] = "TTTTT",
        ["TransactAsync"] = "TTTTT",
        ["KeyTransactions"] = "TTTTT",
        ["SqlTransactions"] = "TTTTT",
        ["Context"] = "TTTTT",
        ["EtcdWrite"] = "TTTTT",
        ["KeyLock"] = "TTTTT",
        ["EtcdLock"] = "TTTTT",
        ["CacheSet"] = "JJJJJ",
        ["Job"] = "TTTTT",
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("writes-").FullName;
    private readonly string _name = $"w{Guid.NewGuid():N}";
    private readonly SampanClient _second = new(
        new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });

    private readonly HashSet<string> _locked = [];
    private IServiceProvider? _services;

    public enum Kind
    {
        Context = 0,
        Connection = 1,
        Keys = 2,
        TransactAsync = 3,
        TransactAsyncOfAnotherStore = 4,
    }

    public static TheoryData<Kind> Kinds => [.. Enum.GetValues<Kind>()];

    private KeyValueStore Store => Get<SampanClient>().KeyValues();

    private string Database => $"Data Source={_folder}/db;Pooling=False";

    private string Elsewhere => $"Data Source={_folder}/elsewhere;Pooling=False";

    public void Dispose()
    {
        _second.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Each_write_joins_or_throws_unless_the_transaction_is_suppressed(Kind kind)
    {
        await using var app = await StartAsync();
        foreach (var (call, outcomes) in _table)
        {
            var joins = outcomes[(int)kind] == 'J';
            var rolledBack = await Record.ExceptionAsync(() => RunAsync(kind, async () =>
            {
                await WriteAsync(call, "rolled-back");
                throw new TimeoutException();
            }));
            var committed = await Record.ExceptionAsync(() => RunAsync(kind, () => WriteAsync(call, "committed")));

            Assert.True(joins == rolledBack is TimeoutException, $"{call}: {rolledBack}");
            Assert.True(joins ? committed is null : committed is InvalidOperationException, $"{call}: {committed}");
            if (call is not ("IOutbox" or "NamedMessage" or "SqlTransactions"))
            {
                await Assert.ThrowsAsync<TimeoutException>(() => RunAsync(kind, () => WriteOutsideAsync(call)));
                await Poll.UntilAsync(() => HasEffectAsync(call, Outside));
            }

            await Poll.UntilAsync(async () => await HasEffectAsync(call, "committed") == joins);
        }

        foreach (var call in _table.Keys)
        {
            Assert.False(await HasEffectAsync(call, "rolled-back"), call);
        }

        async Task WriteOutsideAsync(string call)
        {
            using (CurrentTransaction.Suppress())
            {
                await WriteAsync(call, Outside);
            }

            await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync("Put", "rolled-back"));
            throw new TimeoutException();
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Calls_that_resemble_a_write_work(Kind kind)
    {
        await using var app = await StartAsync();
        var cache = Get<IDistributedCache>();
        await cache.SetStringAsync(
            "sliding", "old", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromDays(1) });
        await cache.SetStringAsync("price", "10");
        var keyLock = await Store.LockAsync($"{_name}/lock");
        var etcdLock = await Get<IDistributedLockProvider>().AcquireLockAsync("lock");

        await RunAsync(kind, async () =>
        {
            Assert.Equal(1, await Store.NextAsync($"{_name}/sequence"));
            Assert.Null(await Store.TransactAsync(async keys => (await keys.GetAsync(["a", "z"]))[0]));
            Assert.Equal("old", await cache.GetStringAsync("sliding"));
            await cache.SetStringAsync("sliding", "new");
            Assert.Equal("new", await cache.GetStringAsync("sliding"));
            await cache.RemoveAsync("price");
            using (CurrentTransaction.Suppress())
            {
                // Another request misses the entry, and stores the price that it has read before the commit.
                Assert.Null(await cache.GetStringAsync("price"));
                await cache.SetStringAsync("price", "10");
            }

            await keyLock.DisposeAsync();
            await etcdLock.DisposeAsync();
        });

        Assert.Null(await cache.GetStringAsync("price"));
        Assert.Equal("new", await cache.GetStringAsync("sliding"));
        await using var again = await Store.TryLockAsync($"{_name}/lock");
        await using var etcdAgain = await Get<IDistributedLockProvider>().TryAcquireLockAsync("lock");
        Assert.True(again is not null && etcdAgain is not null);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_command_is_refused_and_a_late_write_needs_the_commit(Kind kind)
    {
        await using var app = await StartAsync();
        var group = _second.Group(77, new CommandSet<Counter>().Command<Count>("count"));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(kind, async () => await group.ProposeAsync(new Count())));
        Assert.Contains(Outside, refusal.Message, StringComparison.Ordinal);

        foreach (var commits in (bool[])[false, true])
        {
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var late = Task.CompletedTask;
            await Record.ExceptionAsync(() => RunAsync(kind, () =>
            {
                late = WriteLaterAsync(ended.Task);
                return commits ? Task.CompletedTask : throw new TimeoutException();
            }));
            ended.SetResult();

            Assert.Equal(commits, await Record.ExceptionAsync(() => late) is null);
            Assert.Equal(commits, await HasEffectAsync("Put", "late"));
        }

        async Task WriteLaterAsync(Task ended)
        {
            await ended;
            await WriteAsync("Put", "late");
        }
    }

    [Fact]
    public async Task A_rollback_to_a_savepoint_leaves_no_entry_of_the_cache()
    {
        await using var app = await StartAsync();
        var cache = Get<IDistributedCache>();

        await Get<Transactions<BankContext>>().RunAsync(async (BankContext context) =>
        {
            await context.Database.CurrentTransaction!.CreateSavepointAsync("before");
            await cache.SetStringAsync("undone", "1");
            await context.Database.CurrentTransaction.RollbackToSavepointAsync("before");
            await cache.SetStringAsync("later", "1");
        });

        Assert.Null(await cache.GetStringAsync("undone"));
        Assert.Equal("1", await cache.GetStringAsync("later"));
    }

    private T Get<T>()
        where T : notnull => _services!.GetRequiredService<T>();

    private async Task<MessageApp> StartAsync()
    {
        var app = await MessageApp.StartAsync(
            queue,
            services => services
                .AddSampanClient(
                    client => (client.Addresses, client.RequestTimeout) = ([queue.Server.Endpoint], MessageApp.Limit))
                .AddSampanCache($"{_name}/cache/").AddSampanLocks()
                .AddQuartz(quartz => quartz.UseSampanStore()).AddQuartzHostedService()
                .AddDbContext<BankContext>(options => options.UseSqlite(Database)).AddTransactions<BankContext>()
                .AddTransactions<DbConnection>(_ => new SqliteConnection(Database))
                .AddTransactions(_ => new SqliteConnection(Elsewhere))
                .AddTransactions(_ => Store, inboxPrefix: $"{_name}/inbox/")
                .AddSaga<Order>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1))),
            environment: ($"/{_name}", $"{_name}-"));
        _services = app.Services;
        await using var context = OpenElsewhere();
        await context.Database.EnsureCreatedAsync();
        return app;
    }

    private BankContext OpenElsewhere() => new(new DbContextOptionsBuilder<BankContext>().UseSqlite(Elsewhere).Options);

    private Task RunAsync(Kind kind, Func<Task> code) => kind switch
    {
        Kind.Context => Get<Transactions<BankContext>>().RunAsync((BankContext _) => code()),
        Kind.Connection => Get<Transactions<DbConnection>>().RunAsync((DbConnection _) => code()),
        Kind.Keys => Get<Transactions<KeyTransaction>>().RunAsync((KeyTransaction _) => code()),
        Kind.TransactAsync => Store.TransactAsync(_ => code(), MessageApp.Limit),
        _ => _second.KeyValues().TransactAsync(_ => code(), MessageApp.Limit),
    };

    private async Task WriteAsync(string call, string run)
    {
        var id = $"{call}-{run}";
        var key = $"{_name}/{id}";
        var order = new Order("ann", 1);
        var named = new MessageOptions { Name = id, Delay = TimeSpan.Zero };
        await (call switch
        {
            "MessageSender" => Get<MessageSender>().SendAsync(id, order, key: null, default),
            "IOutbox" => Get<IOutbox>().SendAsync(id, order, key: null),
            "NamedMessage" => Get<IOutbox>().SendAsync(id, order, key: null, named),
            "MessageOutbox" => SendInOwnTransactionAsync(id),
            "SagaStart" => Get<Saga<Order>>().StartAsync(order, id),
            "SagaRun" => Get<Saga<Order>>().RunAsync(order, id),
            "Put" => Store.PutAsync(key, "1").AsTask(),
            "Write" => Store.WriteAsync(KeyWrite.Add(key, 1)).AsTask(),
            "DeletePrefix" => DeleteAsync(key),
            "PutOfSecondClient" => _second.KeyValues().PutAsync(key, "1").AsTask(),
            "TransactAsync" => Store.TransactAsync(keys => PutAsync(keys, key)),
            "KeyTransactions" => Get<Transactions<KeyTransaction>>()
                .RunAsync((KeyTransaction keys) => PutAsync(keys, key)),
            "SqlTransactions" => Get<Transactions<SqliteConnection>>()
                .RunAsync((IOutbox outbox) => outbox.SendAsync(id, order, key: null)),
            "Context" => SaveAsync(id),
            "EtcdWrite" => Get<EtcdConnection>().WriteAsync(new EtcdTransaction().Put(key, "1", revision: 0), default),
            "KeyLock" or "EtcdLock" => LockAsync(call, id),
            "CacheSet" => Get<IDistributedCache>().SetStringAsync(id, "1"),
            _ => AddJobAsync(id),
        });

        static Task PutAsync(KeyTransaction keys, string key)
        {
            keys.Put(key, "1");
            return Task.CompletedTask;
        }
    }

    private async Task<bool> HasEffectAsync(string call, string run)
    {
        var id = $"{call}-{run}";
        var key = $"{_name}/{id}";
        await using var context = OpenElsewhere();
        return call switch
        {
            "MessageSender" or "IOutbox" or "NamedMessage" or "MessageOutbox" or "SqlTransactions" =>
                queue.HasTopic($"{_name}-{id}"),
            "SagaStart" or "SagaRun" => await Get<Saga<Order>>().FindAsync(id) is not null,
            "DeletePrefix" => await Store.GetAsync($"{key}-old") is not null && await Store.CountAsync($"{key}/") == 0,
            "Context" => await context.Accounts.AnyAsync(one => one.Owner == id),
            "EtcdWrite" => (await Get<EtcdConnection>().ReadAsync(EtcdRange.Key(key), default)).All.Count > 0,
            "KeyLock" or "EtcdLock" => _locked.Contains(id),
            "CacheSet" => await Get<IDistributedCache>().GetAsync(id) is not null,
            "Job" => await (await Get<ISchedulerFactory>().GetScheduler()).GetJobDetail(new JobKey(id)) is not null,
            _ => await Store.GetAsync(key) is not null,
        };
    }

    private async Task SendInOwnTransactionAsync(string topic)
    {
        await using var connection = new SqliteConnection(Elsewhere);
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await Get<MessageOutbox>().SendAsync(transaction, topic, new Order("ann", 1), key: null, default);
        await transaction.CommitAsync();
    }

    private async Task DeleteAsync(string key)
    {
        using (CurrentTransaction.Suppress())
        {
            await Store.WriteAsync(KeyWrite.Put($"{key}-old", "1"), KeyWrite.Put($"{key}/1", "1"));
        }

        await Store.DeletePrefixAsync($"{key}/");
    }

    private async Task SaveAsync(string owner)
    {
        await using var context = OpenElsewhere();
        context.Accounts.Add(new Account { Owner = owner });
        await context.SaveChangesAsync();
    }

    private async Task LockAsync(string call, string id)
    {
        await using IAsyncDisposable held = call is "KeyLock"
            ? await Store.LockAsync($"{_name}/{id}")
            : await Get<IDistributedLockProvider>().AcquireLockAsync(id);
        _locked.Add(id);
    }

    private async Task AddJobAsync(string id)
    {
        var scheduler = await Get<ISchedulerFactory>().GetScheduler();
        await scheduler.ScheduleJob(
            JobBuilder.Create<NoJob>().WithIdentity(id).Build(),
            TriggerBuilder.Create().StartAt(DateTimeOffset.Parse("2100-01-01Z", CultureInfo.InvariantCulture)).Build());
    }

    private sealed class NoJob : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default) =>
            default;
    }

    private sealed class Counter
    {
        public int Sum { get; set; }
    }

    private sealed record Count : ICommand<Counter, int>
    {
        public int Apply(Counter state, CommandContext context) => ++state.Sum;
    }
}
