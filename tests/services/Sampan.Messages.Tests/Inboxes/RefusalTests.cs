extern alias store;

using System.Net.Http.Json;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestSupport;
using KeyTransaction = store::Sampan.KeyTransaction;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: the outcome of a call's transaction reaches its caller, whatever the application does.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class RefusalTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>, IDisposable
{
    private const string Reason = "余额不足: 100%";
    private const string Uuid = "0198c5ba-0d2f-7000-8000-000000000001";

    private static readonly Method<string, string> _debit = new(
        MethodType.Unary, "Bank", "Debit", Marshallers.StringMarshaller, Marshallers.StringMarshaller);

    private readonly LogLines _log = new();

    // How often the application has continued after its transaction, and how often the saga has called the undo.
    private int _credits;
    private int _undos;

    public static TheoryData<string, Access?> Cases()
    {
        TheoryData<string, Access?> cases = [];
        string[] callers = ["http/ignores", "http/conflicts", "controller", "grpc/ignores", "code/ignores"];
        foreach (var caller in callers)
        {
            cases.Add(caller, Access.SqliteConnection);
            cases.Add(caller, Access.SqliteContext);
            cases.Add(caller, null);
        }

        return cases;
    }

    public void Dispose() => _log.Dispose();

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task An_ignored_refusal_ends_the_code_and_undoes_the_saga(string caller, Access? database)
    {
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });
        await using var keys = new TransactionTester(services => services.AddTransactions(_ => client.KeyValues()));
        var bank = database is { } access ? await databases.CreateAsync(access) : null;
        var answer = SagaAnswer.Done;

        Assert.Equal(SagaState.Succeeded, (await RunSagaAsync(caller, DebitAsync)).State);
        answer = SagaAnswer.Refused(Reason);
        var result = await RunSagaAsync(caller, DebitAsync);

        Assert.Equal((SagaState.Undone, 1), (result.State, _credits));
        Assert.EndsWith(Reason, result.Reason, StringComparison.Ordinal);

        async Task<SagaAnswer> DebitAsync(SagaCall call)
        {
            await (bank?.TransactAsync(bank.Services, call, _ => Task.FromResult(answer))
                ?? keys.Services.GetRequiredService<Transactions<KeyTransaction>>()
                    .RunAsync(call, (KeyTransaction _) => Task.FromResult(answer)));
            _credits++;
            return SagaAnswer.Done;
        }
    }

    [Theory]
    [InlineData("http/swallows", true)]
    [InlineData("http/swallows", false)]
    [InlineData("grpc/swallows", true)]
    [InlineData("grpc/swallows", false)]
    [InlineData("code/swallows", true)]
    [InlineData("code/swallows", false)]
    [InlineData("http/ignores", true)]
    [InlineData("http/ignores", false)]
    [InlineData("grpc/ignores", false)]
    [InlineData("code/ignores", false)]
    public async Task A_refused_step_with_other_effects_is_undone_or_waits_for_an_operator(string caller, bool hasUndo)
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        var other = await databases.CreateAsync(Access.SqliteContext);

        var result = await RunSagaAsync(caller, DebitAsync, hasUndo);

        Assert.Equal(hasUndo ? (SagaState.Undone, 1) : (SagaState.Running, 0), (result.State, _undos));

        async Task<SagaAnswer> DebitAsync(SagaCall call)
        {
            if (caller.EndsWith("ignores", StringComparison.Ordinal))
            {
                await other.TransactAsync(other.Services, call, _ => Task.FromResult(SagaAnswer.Done));
            }

            return await bank.TransactAsync(bank.Services, call, _ => throw new SagaRefusedException(Reason));
        }
    }

    [Theory]
    [InlineData("http/swallows", true, "answered 500")]
    [InlineData("http/refuses", true, "answered 500")]
    [InlineData("http/forgets", true, "answered 500")]
    [InlineData("grpc/swallows", true, "has failed or was not awaited")]
    [InlineData("code/swallows", true, "has failed or was not awaited")]
    [InlineData("code/refuses", true, "has failed or was not awaited")]
    [InlineData("http/refuses", false, "recorded as done")]
    [InlineData("grpc/refuses", false, "recorded as done")]
    [InlineData("code/refuses", false, "recorded as done")]
    [InlineData("http/streams", false, "")]
    public async Task A_step_that_contradicts_its_inbox_raises_the_alarm(string caller, bool fails, string reason)
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);

        var result = await RunSagaAsync(caller, call => bank.TransactAsync(
            bank.Services, call, _ => fails ? throw new IOException() : Task.FromResult(SagaAnswer.Done)));

        Assert.Equal(SagaState.Running, result.State);
        Assert.Contains(reason, Uri.UnescapeDataString($"{result.Reason}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_step_that_refuses_after_a_lost_answer_is_undone()
    {
        var result = await RunSagaAsync(
            "code/ignores",
            _ => _credits++ == 0 ? throw new IOException() : throw new SagaRefusedException(Reason),
            hasUndo: true);

        Assert.Equal((SagaState.Undone, 1), (result.State, _undos));
    }

    [Theory]
    [InlineData("""{"id":"1","amount":30}""", SagaState.Succeeded)]
    [InlineData("""{"id":"1","amount":30,"data":{"id":"2","amount":1,"note":"a"}}""", SagaState.Succeeded)]
    [InlineData("""{"id":"1","data":{"id":"2","amount":30}}""", SagaState.Running)]
    [InlineData("""{"status":200,"reason":""}""", SagaState.Running)]
    public async Task Only_a_result_that_lacks_a_required_member_is_an_error(string json, SagaState state)
    {
        await using var service = await WebProgram.StartAsync(_ => { }, web => web.MapPost("/", () => json));
        await using var shop = await MessageApp.StartAsync(queue, services => services.AddSaga<int>(
            $"pay-{Guid.NewGuid():N}",
            saga => saga.Post<Quote>("debit", service.Address).WithRetryDelays(TimeSpan.FromMilliseconds(10))));

        var result = await shop.Services.GetRequiredService<Saga<int>>().RunAsync(30).WaitAsync(MessageApp.Limit);

        Assert.Equal(state, result.State);
    }

    [Theory]
    [InlineData("none")]
    [InlineData("handler")]
    [InlineData("page")]
    [InlineData("middleware")]
    public async Task A_refusal_has_status_422_behind_each_kind_of_error_handling(string handling)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var service = await StartBankAsync(bank, web =>
        {
            _ = handling switch
            {
                "handler" => web.UseExceptionHandler(errors => errors.Run(http => http.Response.WriteAsync("sorry"))),
                "page" => web.UseDeveloperExceptionPage(),
                "middleware" => web.Use(async (HttpContext http, RequestDelegate next) =>
                {
                    await Record.ExceptionAsync(() => next(http));
                    http.Response.StatusCode = 500;
                }),
                _ => web,
            };
        });

        var answer = await PostAsync(service, "withdraw/500", $"\"{Uuid}/withdraw\"");

        Assert.Equal((422, Reason), answer);
        Assert.Equal(handling is "page", _log.All.Any(line => line.Contains("unhandled", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Each_kind_of_call_reaches_only_its_own_code()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var service = await StartBankAsync(bank);

        Assert.Equal((200, string.Empty), await PostAsync(service, "withdraw/30", $"\"{Uuid}/withdraw\""));
        Assert.Equal((200, string.Empty), await PostAsync(service, "withdraw/30", $"\"{Uuid}/withdraw\""));
        await AssertWrongAsync("withdraw/30", null, "The header Idempotency-Key is missing. A saga sends");
        await AssertWrongAsync("withdraw/30", "order 7", "The header Idempotency-Key is order 7.");
        await AssertWrongAsync("withdraw/30", $"{Uuid}/withdraw/undo", "needs UndoAsync, but the code calls RunAsync");
        await AssertWrongAsync("withdraw/30", $"{Uuid}/withdraw.confirm/final", "needs ConfirmAsync");
        await AssertWrongAsync("refund/30", $"{Uuid}/withdraw", "needs RunAsync, but the code calls UndoAsync");
        Assert.Equal("70", await bank.ReadBalanceAsync());
        Assert.Equal((200, string.Empty), await PostAsync(service, "refund/30", $"\"{Uuid}/withdraw/undo\""));
        Assert.Equal("100", await bank.ReadBalanceAsync());

        async Task AssertWrongAsync(string path, string? key, string reason)
        {
            var answer = await PostAsync(service, path, key);
            Assert.Equal(400, answer.Status);
            Assert.Contains(reason, answer.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_key_of_a_client_makes_its_retries_harmless()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var service = await StartBankAsync(bank);

        Assert.Equal(200, (await PostAsync(service, "pay/30", "order 7")).Status);
        Assert.Equal(200, (await PostAsync(service, "pay/30", "order 7")).Status);
        Assert.Equal((422, Reason), await PostAsync(service, "pay/500", "order 8"));
        Assert.Equal(400, (await PostAsync(service, "pay/30", key: null)).Status);

        Assert.Equal("70", await bank.ReadBalanceAsync());
    }

    [Fact]
    public async Task A_saga_that_the_code_starts_belongs_to_its_transaction()
    {
        await using var app = new ClusterBank(queue, await databases.CreateAsync(Access.SqliteContext));
        await app.StartAsync(
            services => services.AddSaga<int>("credit", saga => saga.WaitFor("a", TimeSpan.FromDays(1))));
        var credit = app.Services.GetRequiredService<Saga<int>>();

        await Assert.ThrowsAsync<SagaRefusedException>(() => StartAsync("refused", SagaAnswer.Refused(Reason)));
        await StartAsync("paid", SagaAnswer.Done);

        await app.UntilEmptyAsync();
        Assert.NotNull(await credit.FindAsync("paid"));
        Assert.Null(await credit.FindAsync("refused"));

        Task StartAsync(string id, SagaAnswer answer) => app.Services.GetRequiredService<Transactions<BankContext>>()
            .RunAsync(Bank.NewCall(), async (BankContext _) =>
            {
                await credit.StartAsync(30, id);
                return answer;
            });
    }

    private static async Task<(int Status, string Reason)> PostAsync(WebProgram service, string path, string? key)
    {
        using var http = new HttpClient();
        if (key is not null)
        {
            http.DefaultRequestHeaders.Add(SagaCall.HeaderName, key);
        }

        using var response = await http.PostAsync($"{service.Address}/{path}", content: null);
        var status = (int)response.StatusCode;
        if (response.Headers.TryGetValues("sampan-refusal", out var reasons))
        {
            return (status, Uri.UnescapeDataString(reasons.Single()));
        }

        return (status, status == 200 ? string.Empty : (await response.Content.ReadFromJsonAsync<Problem>())!.Detail);
    }

    // The application around the transaction. It returns false if it refuses the call.
    private static async Task<bool> ActAsync(string behavior, Func<Task> debit)
    {
        switch (behavior)
        {
            case "swallows" or "refuses":
                await Record.ExceptionAsync(debit);
                return behavior is "swallows";
            case "forgets":
                _ = debit();
                return true;
            default:
                await debit();
                return true;
        }
    }

    private static async Task<IResult> AnswerAsync(string behavior, HttpResponse response, Func<Task> debit)
    {
        if (behavior is "conflicts")
        {
            return await Record.ExceptionAsync(debit) is null ? Results.Ok() : Results.Conflict();
        }

        if (behavior is "streams")
        {
            await response.WriteAsync("working");
            await debit();
            return Results.Empty;
        }

        return await ActAsync(behavior, debit) ? Results.Ok() : Results.UnprocessableEntity();
    }

    private Task<WebProgram> StartBankAsync(Bank bank, Action<WebApplication>? use = null)
    {
        return WebProgram.StartAsync(
            builder => TestedBank.AddDatabase(builder.Logging.AddProvider(_log).Services, bank), Map);

        void Map(WebApplication web)
        {
            use?.Invoke(web);
            web.MapPost("/withdraw/{amount}", (int amount, SagaCall call, Transactions<BankContext> transactions) =>
                transactions.RunAsync(call, (IServiceProvider scope) => AddAsync(scope, -amount)));
            web.MapPost("/refund/{amount}", (int amount, SagaCall call, Transactions<BankContext> transactions) =>
                transactions.UndoAsync(call, (IServiceProvider scope) => AddAsync(scope, amount)));
            web.MapPost("/pay/{amount}", async (int amount, HttpRequest request, Transactions<BankContext> all) =>
            {
                var call = new SagaCall($"{request.Headers[SagaCall.HeaderName]}", "pay");
                await all.RunAsync(call, (IServiceProvider scope) => AddAsync(scope, -amount));
                return Results.Ok();
            });
        }

        async Task<SagaAnswer> AddAsync(IServiceProvider scope, int amount)
        {
            await bank.AddAsync(scope, amount);
            return amount < -100 ? SagaAnswer.Refused(Reason) : SagaAnswer.Done;
        }
    }

    // The caller is a transport, and what the application there does around its transaction.
    private async Task<SagaResult> RunSagaAsync(
        string caller, Func<SagaCall, Task<SagaAnswer>> debit, bool hasUndo = false)
    {
        var transport = caller.Split('/')[0];
        var behavior = caller.Split('/')[^1];
        await using var service = await StartServiceAsync(debit, isGrpc: transport is "grpc");
        using var channel = GrpcChannel.ForAddress(service.Address);
        await using var shop = await MessageApp.StartAsync(queue, services => services
            .AddSingleton(new Step(CallAsync)).AddSingleton(new UndoableStep(CallAsync, () => _undos++))
            .AddSaga<int>($"pay-{Guid.NewGuid():N}", saga => Add(saga).WithRetryDelays(TimeSpan.FromMilliseconds(10))));
        return await shop.Services.GetRequiredService<Saga<int>>().RunAsync(30).WaitAsync(MessageApp.Limit);

        SagaBuilder<int> Add(SagaBuilder<int> saga)
        {
            if (transport is "grpc" or "code")
            {
                return hasUndo ? saga.Step<UndoableStep>("debit") : saga.Step<Step>("debit");
            }

            return saga.Post("debit", $"{service.Address}/{caller}", hasUndo ? $"{service.Address}/undo" : null);
        }

        async Task<SagaAnswer> CallAsync(SagaCall call)
        {
            if (transport is "code")
            {
                return await ActAsync(behavior, () => debit(call)) ? SagaAnswer.Done : SagaAnswer.Refused(Reason);
            }

            await channel.CreateCallInvoker().AsyncUnaryCall(
                _debit, host: null, new(new Metadata { { SagaCall.HeaderName, call.Key } }), behavior);
            return SagaAnswer.Done;
        }
    }

    private Task<WebProgram> StartServiceAsync(Func<SagaCall, Task<SagaAnswer>> debit, bool isGrpc) =>
        WebProgram.StartAsync(
            builder =>
            {
                builder.WebHost.ConfigureKestrel(server => server.ConfigureEndpointDefaults(
                    listener => listener.Protocols = isGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1));
                builder.Services.AddSingleton(debit).AddSingleton<IServiceMethodProvider<Service>, Service>().AddGrpc();
                builder.Services.AddControllers().AddApplicationPart(typeof(DebitController).Assembly);
                builder.Services.AddTransactions(_ => new Microsoft.Data.Sqlite.SqliteConnection());
            },
            web =>
            {
                web.MapControllers();
                web.MapGrpcService<Service>();
                web.MapPost("/undo", () => _undos++);
                web.MapPost("/http/{behavior}", (string behavior, SagaCall call, HttpResponse response) =>
                    AnswerAsync(behavior, response, () => debit(call)));
            });

    private sealed record Quote(string Id, int Amount, string? Note = null);

    private sealed record Problem(string Detail);

    private class Step(Func<SagaCall, Task<SagaAnswer>> run) : ISagaStep<int>
    {
        public Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop) => run(call);
    }

    private sealed class UndoableStep(Func<SagaCall, Task<SagaAnswer>> run, Action undo) : Step(run), IUndoableStep<int>
    {
        public Task<SagaAnswer> UndoAsync(int input, SagaCall call, CancellationToken stop)
        {
            undo();
            return Task.FromResult(SagaAnswer.Done);
        }
    }

    private sealed class Service(Func<SagaCall, Task<SagaAnswer>> debit) : IServiceMethodProvider<Service>
    {
        public void OnServiceMethodDiscovery(ServiceMethodProviderContext<Service> context) =>
            context.AddUnaryMethod(_debit, [], async (_, behavior, request) =>
            {
                var call = await SagaCall.BindAsync(request.GetHttpContext());
                return await ActAsync(behavior, () => debit(call))
                    ? "paid"
                    : throw new RpcException(new Status(StatusCode.FailedPrecondition, "no"));
            });
    }
}
