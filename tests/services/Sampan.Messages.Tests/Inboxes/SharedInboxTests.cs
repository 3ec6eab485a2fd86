extern alias store;
using System.Data.Common;
using System.Text.Json;
using Confluent.Kafka;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Steps;
using Sampan.Transactional;
using KeyTransaction = store::Sampan.KeyTransaction;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>
/// Purpose: when services are renamed, moved or added, both kinds of inbox neither repeat nor skip a call silently.
/// </summary>
[Trait("Level", "Slow")]
[Collection(DatabaseCollection.Name)]
public sealed class SharedInboxTests(Databases databases, SharedQueue queue)
    : IClassFixture<SharedQueue>, IAsyncLifetime
{
    private static readonly NameScope _shop = NameScope.Default with { Service = "shop" };
    private static readonly NameScope _store = _shop with { Service = "store" };
    private static readonly NameScope _stock = _shop with { Service = "stock" };
    private static readonly NameScope _live = new("/live", "live-", "shop");

    private readonly string _id = $"{Guid.CreateVersion7()}";
    private readonly string _step = $"pay{Guid.NewGuid():N}";
    private readonly List<string> _effects = [];
    private readonly List<TransactionTester> _applications = [];
    private Bank _bank = null!; // InitializeAsync sets it.

    public static TheoryData<bool> InKeysOrSql => [true, false];

    public async Task InitializeAsync() => _bank = await databases.CreateAsync(Access.SqliteConnection);

    public async Task DisposeAsync()
    {
        foreach (var application in _applications)
        {
            await application.DisposeAsync();
        }
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task A_renamed_service_fails_until_it_states_its_previous_name(bool inKeys)
    {
        await StepAsync(Create(_shop), inKeys, FromSaga());
        var renamed = Create(_store);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(renamed, inKeys, FromSaga()));
        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(renamed, inKeys, FromSaga("/undo")));
        await RunAsync(renamed, inKeys, new SagaCall("before the setting", _step));
        renamed = Create(_store, aliases: "market; shop");
        await RunAsync(renamed, inKeys, new SagaCall("before the setting", _step));
        await RunAsync(renamed, inKeys, FromSaga());
        await RunAsync(renamed, inKeys, FromSaga("/undo"));

        AssertSays(refusal, "add \"shop\" to the setting SampanServices:InboxAliases");
        AssertSays(refusal, "add \"shop\" to SampanServices:InboxSharedWith");
        Assert.Equal(["step", "store", "store undo"], _effects);
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task A_step_in_code_can_move_behind_an_endpoint_of_any_service(bool inKeys)
    {
        await StepAsync(Create(_shop), inKeys, InCode());

        await StepAsync(Create(_shop), inKeys, FromSaga());
        await RunAsync(Create(_stock), inKeys, FromSaga());
        await RunAsync(Create(_stock), inKeys, FromSaga("/undo"));

        Assert.Equal(["step", "stock undo"], _effects);
        Assert.Equal(1, await CountRecordsAsync(inKeys));
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task A_step_in_code_continues_in_any_service_but_does_not_hide_a_call_that_it_passes_on(bool inKeys)
    {
        await RunAsync(Create(_shop), inKeys, InCode());
        await RunAsync(Create(_store), inKeys, InCode());
        await RunAsync(Create(_shop), inKeys, FromSaga());

        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(Create(_stock), inKeys, FromSaga()));
        await RunAsync(Create(_stock, sharedWith: "shop"), inKeys, FromSaga());

        Assert.Equal(["shop", "stock"], _effects);
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task Open_sagas_and_handled_messages_outlast_a_change_of_the_environment(bool inKeys)
    {
        await RunAsync(Create(_shop), inKeys, FromSaga());
        await HandleAsync(Create(_shop), inKeys, new Paid(1), "17");

        await RunAsync(Create(_live), inKeys, FromSaga());
        await RunAsync(Create(_live), inKeys, FromSaga("/undo"));
        await HandleAsync(Create(_shop with { Root = "/live", SharesTopics = true }), inKeys, new Paid(1), "17");

        Assert.Equal(["shop", "Paid", "shop undo"], _effects);
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task The_key_of_a_client_in_another_environment_needs_a_decision(bool inKeys)
    {
        await RunAsync(Create(_shop), inKeys, FromClient());

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(Create(_live, aliases: "shop"), inKeys, FromClient()));
        await RunAsync(Create(_live, aliases: "shop@/sampan,"), inKeys, FromClient());
        Assert.Single(_effects);
        await RunAsync(Create(_live, sharedWith: "shop@/sampan,;shop@/live,live-"), inKeys, FromClient());
        await RunAsync(Create(_live, sharedWith: "shop@/sampan,;shop@/live,live-"), inKeys, FromClient());

        AssertSays(refusal, "add \"shop@/sampan,\" to");
        Assert.Equal(2, _effects.Count);
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task A_second_service_fails_until_it_names_the_first_and_then_has_its_own_result(bool inKeys)
    {
        await RunAsync(Create(_shop), inKeys, FromClient());

        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(Create(_stock), inKeys, FromClient()));
        await RunAsync(Create(_stock, sharedWith: "shop"), inKeys, FromClient());
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(Create(_store, sharedWith: "shop"), inKeys, FromClient()));
        var renamed = await RunAsync(Create(_store, aliases: "stock", sharedWith: "shop"), inKeys, FromClient());
        var first = await RunAsync(Create(_shop), inKeys, FromClient());

        Assert.Equal(["shop", "stock"], _effects);
        Assert.Equal("\"stock\" \"shop\"", $"{renamed.WriteResult?.Invoke(null)} {first.WriteResult?.Invoke(null)}");
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task An_application_without_a_service_name_has_the_name_of_its_host(bool inKeys)
    {
        await RunAsync(Create(scope: null, host: "Shop.Api"), inKeys, FromClient());
        await RunAsync(Create(scope: null, host: "Shop.Api"), inKeys, FromClient());

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(Create(scope: null, host: "Stock.Api"), inKeys, FromClient()));
        await RunAsync(Create(_shop, aliases: "Shop.Api"), inKeys, FromClient());

        Assert.Single(_effects);
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task A_message_with_a_generated_ID_has_one_record_and_hides_no_other_type(bool inKeys)
    {
        var app = Create(_shop);
        var id = await HandleAsync(app, inKeys, new Paid(1), id: null);
        await HandleAsync(app, inKeys, new Paid(1), id);
        Assert.Equal(1, await CountRecordsAsync(inKeys));

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => HandleAsync(app, inKeys, new Refunded(1), id));

        AssertSays(refusal, "an ID of its own");
        Assert.Equal(["Paid"], _effects);
    }

    [Theory]
    [MemberData(nameof(InKeysOrSql))]
    public async Task A_message_can_have_the_generated_ID_of_a_message_that_it_precedes_or_never_meets(bool inKeys)
    {
        var app = Create(_shop);
        var id = Write(app, new Paid(1), id: null).Id;

        for (var copy = 0; copy < 2; copy++)
        {
            await HandleAsync(app, inKeys, new Refunded(1), id);
            await HandleAsync(app, inKeys, new Paid(1), id);
        }

        Assert.Equal(["Refunded", "Paid"], _effects);
    }

    private static void AssertSays(Exception refusal, string text) =>
        Assert.Contains(text, refusal.Message, StringComparison.Ordinal);

    private static OutboxEntry Write<T>(TransactionTester app, T value, string? id) =>
        app.Services.GetRequiredService<MessageWriter>().Write("test", value, key: null, new() { Id = id });

    private static Task<SagaAnswer> StepAsync(TransactionTester app, bool inKeys, SagaCall call) => inKeys
        ? new TransactionalStep<int, InKeys>(app.Services).CallAsync(call, () => 1, null, CancellationToken.None)
        : new TransactionalStep<int, InSql>(app.Services).CallAsync(call, () => 1, null, CancellationToken.None);

    private SagaCall InCode() => new(_id, _step) { Origin = InboxCall.Origins.Local };

    private SagaCall FromClient() => new(_id, _step);

    private SagaCall FromSaga(string end = "")
    {
        var request = new DefaultHttpContext { RequestServices = _applications[0].Services };
        request.Request.Headers[SagaCall.HeaderName] = $"\"{_id}/{_step}{end}\"";
        return SagaCall.Read(request);
    }

    private TransactionTester Create(
        NameScope? scope, string? aliases = null, string? sharedWith = null, string host = "Host")
    {
        KeyValuePair<string, string?>[] settings =
        [
            new("SampanServices:InboxAliases", aliases),
            new("SampanServices:InboxSharedWith", sharedWith),
            new("SampanServices:TopicPrefix", scope?.TopicPrefix),
        ];
        _applications.Add(new TransactionTester(services =>
        {
            services.AddSampanClient(options =>
            {
                options.Addresses = [queue.Server.Endpoint];
                options.RequestTimeout = MessageApp.Limit;
            });
            services.AddSingleton(_effects)
                .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build())
                .AddSingleton<IHostEnvironment>(new HostingEnvironment { ApplicationName = host })
                .AddTransactions<DbConnection>(_ => _bank.Connect())
                .AddTransactions(provider => provider.GetRequiredService<SampanClient>().KeyValues());
            if (scope is not null)
            {
                services.AddSingleton(scope);
            }
        }));
        return _applications[^1];
    }

    private Task<SagaAnswer> RunAsync(TransactionTester app, bool inKeys, SagaCall call)
    {
        var service = app.Services.GetService<NameScope>()?.Service ?? "host";
        Func<IServiceProvider, Task<SagaAnswer>> code = ServeAsync;
        return inKeys
            ? app.Services.GetRequiredService<Transactions<KeyTransaction>>().ServeAsync(call, code)
            : app.Services.GetRequiredService<Transactions<DbConnection>>().ServeAsync(call, code);

        Task<SagaAnswer> ServeAsync(IServiceProvider scope)
        {
            _effects.Add(call.IsUndo ? $"{service} undo" : service);
            return Task.FromResult(SagaAnswer.DoneWith(service));
        }
    }

    // Returns the ID of the message.
    private async Task<string> HandleAsync<T>(TransactionTester app, bool inKeys, T value, string? id)
    {
        var sent = Write(app, value, id);
        var message = new Message<byte[]?, byte[]?> { Value = sent.Value, Headers = [] };
        MessageHeaders.Add(message.Headers, MessageHeaders.Id, sent.Id);
        MessageHeaders.Add(message.Headers, MessageHeaders.Type, sent.Type);
        var settings = new HandlerSettings("test");
        IHandlerCall handler = inKeys
            ? new HandlerCall<JsonElement, InKeys>(app.Services, JsonSerializerOptions.Web, settings)
            : new HandlerCall<JsonElement, InSql>(app.Services, JsonSerializerOptions.Web, settings);
        await new Delivery(app.Services, new() { Message = message }, _step, attempt: 1)
            .CallAsync([handler], CancellationToken.None);
        return sent.Id;
    }

    private async Task<long> CountRecordsAsync(bool inKeys)
    {
        if (!inKeys)
        {
            return long.Parse((await _bank.ReadAsync("select count(*) from sampan_inbox"))!, provider: null);
        }

        var keys = _applications[0].Services.GetRequiredService<SampanClient>().KeyValues();
        return await keys.CountAsync($"sampan-inbox/{_step}/");
    }

    private sealed record Paid(int Amount, string Name = nameof(Paid));

    private sealed record Refunded(int Amount, string Name = nameof(Refunded));

    private abstract class Code(List<string> effects) : ISagaStep<int>, IMessageHandler<JsonElement>
    {
        public Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            effects.Add("step");
            return Task.FromResult(SagaAnswer.Done);
        }

        public Task HandleAsync(ReceivedMessage<JsonElement> message, CancellationToken stop)
        {
            effects.Add($"{message.Value.GetProperty("name")}");
            return Task.CompletedTask;
        }
    }

    [Transactional<KeyTransaction>]
    private sealed class InKeys(List<string> effects) : Code(effects);

    [Transactional<DbConnection>]
    private sealed class InSql(List<string> effects) : Code(effects);
}
