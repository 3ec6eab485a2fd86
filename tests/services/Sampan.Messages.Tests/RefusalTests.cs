using System.Collections.Concurrent;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: a refusal of each inbox reaches the saga, whatever the application does with the answer.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class RefusalTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private const string Reason = "余额不足: 100%";

    private static readonly Method<string, string> _debit = new(
        MethodType.Unary, "Bank", "Debit", Marshallers.StringMarshaller, Marshallers.StringMarshaller);

    public static TheoryData<string, Access?> Cases()
    {
        TheoryData<string, Access?> cases = [];
        foreach (var endpoint in (string[])["ok", "empty", "conflict", "controller", "grpc", "audit", "code"])
        {
            cases.Add(endpoint, Access.SqliteConnection);
            cases.Add(endpoint, Access.SqliteContext);
            cases.Add(endpoint, null);
        }

        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task An_ignored_refusal_undoes_the_saga(string endpoint, Access? database)
    {
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });
        var (bank, refuses) = (database is { } access ? await databases.CreateAsync(access) : null, false);
        Func<SagaCall, Task<SagaAnswer>> debit = call => bank?.CallAsync(call, WorkAsync)
            ?? call.WithInboxKeys("bank/").RunOnceAsync(client.KeyValues(), _ => WorkAsync());
        var isGrpc = endpoint is "grpc";
        await using var service = await StartServiceAsync(debit, isGrpc);
        using var channel = GrpcChannel.ForAddress(service.Address);
        await using var shop = await MessageApp.StartAsync(queue, services => services
            .AddSingleton(new Step(call => isGrpc ? CallAsync(call) : debit(call)))
            .AddSaga<int>($"pay-{Guid.NewGuid():N}", saga => _ = isGrpc || endpoint is "code"
                ? saga.Step<Step>("debit")
                : saga.Post("debit", $"{service.Address}/{endpoint}")));
        var pay = shop.Services.GetRequiredService<Saga<int>>();

        Assert.Equal(SagaState.Succeeded, (await pay.RunAsync(30).WaitAsync(MessageApp.Limit)).State);
        refuses = true;
        var result = await pay.RunAsync(500).WaitAsync(MessageApp.Limit);

        Assert.Equal(SagaState.Undone, result.State);
        Assert.EndsWith(Reason, result.Reason, StringComparison.Ordinal);

        Task WorkAsync() => refuses ? throw new SagaRefusedException(Reason) : Task.CompletedTask;

        async Task CallAsync(SagaCall call) => await channel.CreateCallInvoker().AsyncUnaryCall(
            _debit, host: null, new(new Metadata { { SagaCall.HeaderName, call.Key } }), endpoint);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_step_that_acts_on_its_refusal_is_undone_or_waits_for_an_operator(bool hasUndo)
    {
        var (bank, calls) = (await databases.CreateAsync(Access.SqliteConnection), new ConcurrentQueue<bool>());
        await using var service = await StartServiceAsync(
            call =>
            {
                calls.Enqueue(call.IsUndo);
                return bank.CallAsync(call, () => throw new SagaRefusedException(Reason));
            },
            isGrpc: false);
        var url = $"{service.Address}/fallback";
        await using var shop = await MessageApp.StartAsync(queue, services => services.AddSaga<int>(
            $"pay-{Guid.NewGuid():N}", saga => saga.Post("debit", url, undo: hasUndo ? $"{url}-undo" : null)));

        await shop.Services.GetRequiredService<Saga<int>>().StartAsync(30, "1");

        await Poll.UntilAsync(() => calls.Count >= 2);
        Assert.Equal([false, hasUndo], calls.Take(2));
    }

    [Theory]
    [InlineData("ok", 400)]
    [InlineData("fallback", 200)]
    public async Task A_request_without_the_header_fails_unless_the_endpoint_handles_it(string endpoint, int status)
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await using var service = await StartServiceAsync(call => bank.CallAsync(call), isGrpc: false);
        using var http = new HttpClient();

        using var response = await http.PostAsync($"{service.Address}/{endpoint}", content: null);

        Assert.Equal(status, (int)response.StatusCode);
    }

    [Theory]
    [InlineData("streamed")]
    [InlineData("checked")]
    public async Task A_streamed_response_or_a_checked_gRPC_answer_is_no_success(string endpoint)
    {
        var (bank, isGrpc) = (await databases.CreateAsync(Access.SqliteConnection), endpoint is "checked");
        await using var service = await StartServiceAsync(
            call => bank.CallAsync(call, () => throw new SagaRefusedException(Reason)), isGrpc, defaults: "0.3");
        using var channel = GrpcChannel.ForAddress(service.Address);
        await using var shop = await MessageApp.StartAsync(queue, services => services
            .AddSingleton(new Step(async call => await channel.CreateCallInvoker().AsyncUnaryCall(
                _debit, host: null, new(new Metadata { { SagaCall.HeaderName, call.Key } }), endpoint)))
            .AddSaga<int>($"pay-{Guid.NewGuid():N}", saga =>
                _ = isGrpc ? saga.Step<Step>("debit") : saga.Post("debit", $"{service.Address}/{endpoint}")));

        var result = await shop.Services.GetRequiredService<Saga<int>>().RunAsync(500).WaitAsync(MessageApp.Limit);

        Assert.Equal(SagaState.Running, result.State);
    }

    [Theory]
    [InlineData("late", "recorded as done")]
    [InlineData("code", "recorded as done")]
    [InlineData("wrapped", "lacks the properties of Quote")]
    [InlineData("envelope", "lacks the properties of Quote")]
    [InlineData("swallowed", "answered 500")]
    [InlineData("precheck", "without asking the inbox")]
    public async Task A_step_that_contradicts_its_inbox_raises_the_alarm(string endpoint, string reason)
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await using var service = await StartServiceAsync(call => bank.CallAsync(call), isGrpc: false, defaults: "0.3");
        await using var shop = await MessageApp.StartAsync(
            queue,
            services => services
                .AddSingleton(new Step(async call =>
                {
                    await bank.CallAsync(call);
                    throw new SagaRefusedException(Reason);
                }))
                .AddSaga<int>($"pay-{Guid.NewGuid():N}", saga => _ = endpoint is "code"
                    ? saga.Step<Step>("debit")
                    : saga.Post<Quote>("debit", $"{service.Address}/{endpoint}")),
            defaults: "0.3");

        var result = await shop.Services.GetRequiredService<Saga<int>>().RunAsync(30).WaitAsync(MessageApp.Limit);

        Assert.Equal(SagaState.Running, result.State);
        await shop.Log.WhenAsync(reason).WaitAsync(MessageApp.Limit);
    }

    [Theory]
    [InlineData("precheck")]
    [InlineData("caught")]
    public async Task A_step_that_refuses_after_an_unknown_outcome_is_undone(string endpoint)
    {
        var (bank, calls) = (await databases.CreateAsync(Access.SqliteConnection), new ConcurrentQueue<bool>());
        await using var service = await StartServiceAsync(
            call =>
            {
                calls.Enqueue(call.IsUndo);
                return bank.CallAsync(call, () => endpoint is "caught" ? throw new IOException() : Task.CompletedTask);
            },
            isGrpc: false,
            defaults: "0.3");
        await using var shop = await MessageApp.StartAsync(
            queue,
            services => services.AddSaga<int>($"pay-{Guid.NewGuid():N}", saga =>
                saga.Post("debit", $"{service.Address}/{endpoint}", undo: $"{service.Address}/refund")),
            defaults: "0.3");

        var result = await shop.Services.GetRequiredService<Saga<int>>().RunAsync(30).WaitAsync(MessageApp.Limit);

        Assert.Equal(SagaState.Undone, result.State);
        Assert.Equal([false, true], calls);
    }

    [Theory]
    [InlineData("connection")]
    [InlineData("context")]
    [InlineData("keys")]
    public async Task Work_that_returns_a_failure_or_starts_an_unnamed_saga_is_not_done(string inbox)
    {
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });
        await using var context = (await databases.CreateAsync(Access.SqliteContext)).CreateContext();
        await using var shop = await MessageApp.StartAsync(
            queue, one => one.AddSaga<int>($"pay-{Guid.NewGuid():N}", saga => saga.Step<Step>("a")), defaults: "0.3");
        var refusal = Task.FromResult(SagaAnswer.Refused(Reason));

        Assert.Equal(Reason, (await RunAsync(() => refusal)).Reason);
        Assert.Equal(Reason, (await Bank.NewCall().RunOnceWithResultAsync(context, () => refusal)).Reason);
        Assert.Equal(200, (await RunAsync(() => Task.FromResult(new { IsSuccess = true }))).Status);
        Assert.Equal(200, (await RunAsync(() => Task.FromResult(new { Succeeded = false }))).Status);
        Assert.Single(shop.Log.All, line => line.Contains("returns a failure", StringComparison.Ordinal));
        await Assert.AllAsync(
            (Func<Task>[])
            [
                () => Task.FromResult(false),
                () => Task.FromResult(Results.BadRequest()),
                () => shop.Services.GetRequiredService<Saga<int>>().StartAsync(30),
            ],
            async work => Assert.StartsWith(
                "The work of", (await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(work))).Message));

        async Task<SagaAnswer> RunAsync(Func<Task> work)
        {
            var request = new DefaultHttpContext { RequestServices = shop.Services };
            request.Request.Headers[SagaCall.HeaderName] = Bank.NewCall().Key;
            var call = await SagaCall.BindAsync(request);
            return await (inbox switch
            {
                "connection" => call.RunOnceAsync(context.Database.GetDbConnection(), _ => work()),
                "context" => call.RunOnceAsync(context, work),
                _ => call.RunOnceAsync(client.KeyValues(), _ => work()),
            });
        }
    }

    private static Task<WebProgram> StartServiceAsync(
        Func<SagaCall, Task<SagaAnswer>> debit, bool isGrpc, string? defaults = null) => WebProgram.StartAsync(
        builder =>
        {
            builder.Configuration["SampanServices:Defaults"] = defaults;
            builder.WebHost.ConfigureKestrel(server => server.ConfigureEndpointDefaults(
                listener => listener.Protocols = isGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1));
            builder.Services.AddSingleton(debit).AddSingleton<IServiceMethodProvider<Service>, Service>().AddGrpc();
            builder.Services.AddControllers().AddApplicationPart(typeof(DebitController).Assembly);
        },
        app =>
        {
            app.MapControllers();
            app.MapGrpcService<Service>();
            app.MapPost("/swallowed", async (SagaCall call) =>
            {
                await using var other = new SqliteConnection("Data Source=:memory:");
                await Record.ExceptionAsync(() => call.RunOnceAsync(other, _ => throw new IOException()));
                return new Quote("1", 30);
            });
            app.MapPost("/caught", async (SagaCall call) =>
                Results.StatusCode(await Record.ExceptionAsync(() => debit(call)) is null ? 200 : 422));

            // The first call spends the money, and its answer is lost.
            SagaAnswer? spent = null;
            app.MapPost("/precheck", async (SagaCall call) =>
                spent is null && (spent = await debit(call)).Status == 200
                    ? Results.Problem()
                    : Results.StatusCode(422));
            app.MapPost("/{kind}", async (SagaCall call, string kind, HttpResponse response) =>
            {
                await (kind is "streamed" ? response.WriteAsync("working") : Task.CompletedTask);
                var answer = await debit(call);
                if (kind is "audit")
                {
                    await using var other = new SqliteConnection("Data Source=:memory:");
                    await call.RunOnceAsync(other, _ => Task.CompletedTask);
                }

                return kind switch
                {
                    "envelope" => Results.Ok(new { Id = "1", Data = new Quote("2", 30) }),
                    "late" => Results.UnprocessableEntity(),
                    "wrapped" => Results.Ok(answer),
                    "empty" => Results.NoContent(),
                    "conflict" when answer.Status != 200 => Results.Conflict(),
                    "fallback" when answer.Status != 200 => Results.Ok("paid by card"),
                    _ => Results.Ok("paid"),
                };
            });
        });

    private sealed record Quote(string Id, int Amount);

    private sealed class Step(Func<SagaCall, Task> debit) : ISagaStep<int>
    {
        public async Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            await debit(call);
            return SagaAnswer.Done;
        }
    }

    private sealed class Service(Func<SagaCall, Task<SagaAnswer>> debit) : IServiceMethodProvider<Service>
    {
        public void OnServiceMethodDiscovery(ServiceMethodProviderContext<Service> context) =>
            context.AddUnaryMethod(_debit, [], async (_, kind, request) =>
            {
                var answer = await debit(await SagaCall.BindAsync(request.GetHttpContext()));
                return kind is "checked" && answer.Status != 200 ? "noted" : kind;
            });
    }
}
