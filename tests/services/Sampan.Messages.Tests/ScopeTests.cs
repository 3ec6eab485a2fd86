extern alias store;

using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Messages.Tests.Fixture;
using KeyTransaction = store::Sampan.KeyTransaction;
using KeyValueStore = store::Sampan.KeyValueStore;
using KeyWrite = store::Sampan.KeyWrite;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: services and environments that share the key-value store have their own default names.</summary>
[Trait("Level", "Slow")]
public sealed class ScopeTests(SharedQueue queue) : IClassFixture<SharedQueue>, IAsyncLifetime
{
    private static readonly NameScope _shop = NameScope.Default with { Service = "shop" };
    private static readonly NameScope _staging = new("/staging", "staging-", "shop");

    private readonly string _key = $"{Guid.CreateVersion7()}";
    private readonly List<TransactionTester> _applications = [];

    private KeyValueStore Store => field ??= StoreOf(Create(NameScope.Default));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var application in _applications)
        {
            await application.DisposeAsync();
        }
    }

    [Fact]
    public async Task Each_write_of_a_service_sends_to_the_topic_of_its_environment()
    {
        await using var app = await MessageApp.StartAsync(
            queue,
            services => AddClient(services).AddMessageSender().AddTransactions(_ => Store),
            environment: ("/staging", "staging-"));
        var own = app.Services.GetRequiredService<SampanClient>().KeyValues();

        await own.WriteAsync(KeyWrite.Send("payouts", "ann", "1"));
        await own.WriteAsync(KeyWrite.SendWithoutPrefix("staging-payouts", "ann", "2"));
        await own.TransactAsync(keys => SendAsync(keys, "3"));
        await app.Services.GetRequiredService<Transactions<KeyTransaction>>()
            .RunAsync((KeyTransaction keys) => SendAsync(keys, "4"));
        await Store.WriteAsync(KeyWrite.Send("payouts", "ann", "production"));

        Assert.Equal("production", (await queue.ReadAsync("payouts", 1))[0].Value);
        Assert.Equal(["1", "2", "3", "4"], (await queue.ReadAsync("staging-payouts", 4)).Select(one => one.Value));

        static Task SendAsync(KeyTransaction keys, string value)
        {
            keys.Send("payouts", "ann", value);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_topic_that_begins_with_the_prefix_is_refused_because_it_has_two_meanings()
    {
        var own = StoreOf(Create(_staging));
        var send = KeyWrite.Send("staging-results", "ann", "1");

        var refusal = await Assert.ThrowsAsync<ArgumentException>(async () => await own.WriteAsync(send));
        await Assert.ThrowsAsync<ArgumentException>(async () => await own.TransactAsync(keys =>
        {
            keys.Write(send);
            return Task.CompletedTask;
        }));

        Assert.Contains("pass \"results\"", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("SendWithoutPrefix(\"staging-staging-results\"", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_service_of_each_environment_has_its_own_cache()
    {
        NameScope[] scopes =
        [
            _shop, _staging, _shop with { Service = "stock" }, _shop with { TopicPrefix = "t-" },
            _staging with { Root = "/s" },
        ];
        foreach (var scope in scopes)
        {
            await CacheOf(scope).SetStringAsync(_key, $"{scope}");
        }

        foreach (var scope in scopes)
        {
            Assert.Equal($"{scope}", await CacheOf(scope).GetStringAsync(_key));
        }

        Assert.Null(await CacheOf(_shop).GetStringAsync($"@stock/{_key}"));
    }

    [Fact]
    public async Task Each_application_without_a_service_has_its_own_cache()
    {
        // One application has the name of a service, and one name has the separator of keys.
        IDistributedCache[] caches =
        [
            CacheOf(application: "shop"), CacheOf(application: "Web"), CacheOf(application: "Web/x"), CacheOf(_shop),
            CacheOf(_shop with { Service = "payroll" }),
        ];
        foreach (var (index, cache) in caches.Index())
        {
            Assert.Null(await cache.GetStringAsync(_key));
            await cache.SetStringAsync(_key, $"{index}");
        }

        foreach (var (index, cache) in caches.Index())
        {
            Assert.Equal($"{index}", await cache.GetStringAsync(_key));
        }

        Assert.Equal("1", await CacheOf(application: "Web").GetStringAsync(_key));
        Assert.Null(await caches[1].GetStringAsync($"x/{_key}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_default_environment_shares_a_cache_entry_of_0_4_until_it_is_removed(bool isService)
    {
        var (earlier, staging) = (CacheOf(_shop, prefix: "cache/"), CacheOf(_staging));
        var own = isService ? CacheOf(_shop) : CacheOf(application: "Web");
        await own.SetStringAsync(_key, "outdated");
        await earlier.SetStringAsync(_key, "old");
        Assert.Null(await staging.GetStringAsync(_key));
        await staging.RemoveAsync(_key);
        Assert.Equal("old", await own.GetStringAsync(_key));

        await own.SetStringAsync(_key, "new");
        Assert.Equal("new", await earlier.GetStringAsync(_key));

        await own.RemoveAsync(_key);
        Assert.Null(await earlier.GetStringAsync(_key) ?? await own.GetStringAsync(_key));
    }

    [Fact]
    public async Task Each_stated_service_and_environment_serves_a_key_once_and_undoes_its_own_step()
    {
        NameScope[] scopes = [_shop, _shop with { Service = "stock" }, _staging];
        foreach (var scope in scopes.Concat(scopes))
        {
            await CallAsync(Create(scope), isUndo: false);
        }

        Assert.Equal(3, await Store.AddAsync(_key, 0));

        // Version 0.4 reads only this key.
        await CallAsync(Create(scopes[1]), isUndo: true);
        Assert.Equal("1\ndone\n\n", $"{(await Store.GetAsync($"sampan-inbox/pay/{_key}"))?.Value}");
        foreach (var scope in scopes)
        {
            await CallAsync(Create(scope), isUndo: true);
        }

        Assert.Equal(0, await Store.AddAsync(_key, 0));
    }

    [Fact]
    public async Task A_refund_with_the_ID_of_its_payment_is_handled_once_and_renews_the_first_key()
    {
        var (app, options) = (Create(_shop), new MessageOptions { Id = _key });
        var first = $"sampan-inbox/Booking/{_key}";
        await app.HandleAsync<Order, Booking>(new("ann", 30), options: options);
        await Store.WriteAsync(KeyWrite.Append(first, default).ExpireAfter(TimeSpan.FromDays(1)));

        await app.HandleAsync<Refund, Booking>(new(10), options: options);
        Assert.True((await Store.GetAsync(first))?.ExpiresAt > TimeProvider.System.GetUtcNow().AddDays(30));
        await app.HandleAsync<Refund, Booking>(new(10), options: options);
        await app.HandleAsync<Order, Booking>(new("ann", 30), options: options);

        Assert.Equal(20, await Store.AddAsync(_key, 0));
    }

    [Fact]
    public async Task A_renamed_service_does_not_start_until_it_states_its_group()
    {
        await StartAsync("billing", group: null);

        await Assert.ThrowsAsync<RenamedServiceException>(() => StartAsync("accounting", group: null));
        await StartAsync("accounting", group: "billing");
        await Store.PutAsync("sampan-inbox/renamed.older/17", "1\ndone\n\n");
        await StartAsync("older", group: null);

        async Task StartAsync(string service, string? group)
        {
            await using var app = await MessageApp.StartAsync(queue, services =>
            {
                var handler = services.AddSingleton(new ServiceName(service)).AddTransactions(_ => Store)
                    .AddMessageHandler<Order, Booking>("renamed");
                if (group is not null)
                {
                    handler.Group(group);
                }
            });
        }
    }

    private static KeyValueStore StoreOf(TransactionTester app) =>
        app.Services.GetRequiredService<SampanClient>().KeyValues();

    private IServiceCollection AddClient(IServiceCollection services) => services.AddSampanClient(options =>
    {
        options.Addresses = [queue.Server.Endpoint];
        options.RequestTimeout = MessageApp.Limit;
    });

    private TransactionTester Create(NameScope scope, string? prefix = null)
    {
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection([new(InboxNames.SharedWith, "shop@/sampan,; stock@/sampan,")]).Build();
        _applications.Add(new TransactionTester(services => AddClient(services).AddSingleton(scope)
            .AddSingleton<IConfiguration>(settings)
            .AddSampanCache(prefix)
            .AddTransactions(provider => provider.GetRequiredService<SampanClient>().KeyValues())));
        return _applications[^1];
    }

    private IDistributedCache CacheOf(NameScope scope, string? prefix = null) =>
        Create(scope, prefix).Services.GetRequiredService<IDistributedCache>();

    private IDistributedCache CacheOf(string application)
    {
        _applications.Add(new TransactionTester(services => AddClient(services).AddSampanCache()
            .AddSingleton<IHostEnvironment>(new HostingEnvironment { ApplicationName = application })));
        return _applications[^1].Services.GetRequiredService<IDistributedCache>();
    }

    private Task<SagaAnswer> CallAsync(TransactionTester app, bool isUndo) => app.Services
        .GetRequiredService<Transactions<KeyTransaction>>()
        .ServeAsync(new SagaCall(_key, "pay", isUndo), (KeyTransaction keys) =>
        {
            keys.Add(_key, isUndo ? -1 : 1);
            return Task.FromResult(SagaAnswer.Done);
        });

    private sealed record Refund(int Amount);

    [Transactional<KeyTransaction>]
    private sealed class Booking(KeyTransaction keys) : IMessageHandler<Order>, IMessageHandler<Refund>
    {
        public Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
        {
            keys.Add(message.Id, message.Value.Number);
            return Task.CompletedTask;
        }

        public Task HandleAsync(ReceivedMessage<Refund> message, CancellationToken stop)
        {
            keys.Add(message.Id, -message.Value.Amount);
            return Task.CompletedTask;
        }
    }
}
