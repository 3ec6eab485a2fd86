using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Persistence;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Sagas.Tests;

/// <summary>A saga keeps its tenant and its baggage, and nothing else of its request.</summary>
[Trait("Level", "Slow")]
public sealed class TenantTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private readonly string _root = $"/{Guid.NewGuid():N}";
    private readonly ConcurrentQueue<string> _calls = new();
    private readonly AsyncLocal<string?> _tenant = new();

    [Fact]
    public async Task Steps_and_endpoints_get_the_tenant_and_the_baggage_also_after_a_takeover()
    {
        await using var bank = await WebProgram.StartAsync(
            builder => builder.Services.AddTenants(_ => null).AddScoped<Context>(),
            app => app.MapPost("/", (Context context, HttpRequest request) =>
                _calls.Enqueue($"bank {context.Tenant} {request.Headers.Baggage}")).WithSagaTenant().AllowAnonymous());
        await using (var first = await StartAsync(bank.Address))
        {
            _tenant.Value = "张三; Ltd";
            using var request = new Activity("request").AddBaggage("plan", "gold").Start();
            await SagaOf(first).RunAsync(30, "17");
        }

        await using var second = await StartAsync(bank.Address);
        await SagaOf(second).SignalAsync("17", "approval");
        await SagaOf(second).RunAsync(30, "17");

        Assert.Equal(["30 张三; Ltd gold, inherited: ", "bank 张三; Ltd plan = gold"], _calls);
    }

    [Fact]
    public async Task Tenants_with_the_same_ID_each_start_signal_and_find_their_own_saga()
    {
        await using var one = await StartAsync(bank: null);
        await using var other = await StartAsync(bank: null);
        var tenants = Enumerable.Range(0, 12).Select(i => i == 0 ? new string('/', 200) : $"t{i}").ToList();
        var results = await Task.WhenAll(tenants.Index().SelectMany(tenant => new[] { one, other, one }.Select(
            async program =>
            {
                _tenant.Value = tenant.Item;
                await SagaOf(program).RunAsync(tenant.Index, "17");
                await (tenant.Index % 2 == 0
                    ? SagaOf(program).SignalAsync("17", "approval")
                    : SagaOf(program).RefuseAsync("17", "approval", "no"));
                var result = await SagaOf(program).RunAsync(tenant.Index, "17");
                Assert.Equal(result, await SagaOf(program).FindAsync("17"));
                return (result.Id, IsRight: result.State == SagaState.Succeeded == (tenant.Index % 2 == 0));
            })));

        Assert.All(results, result => Assert.Equal(("17", true), result));
        Assert.Equal(tenants.Select((name, i) => $"{i} {name} , inherited: ").Order(), _calls.Order());
        var ambiguous = await Assert.ThrowsAsync<InvalidOperationException>(() => SagaOf(one).FindAsync("17"));
        Assert.Contains("Several tenants", ambiguous.Message, StringComparison.Ordinal);
        _tenant.Value = "initech";
        Assert.Null(await SagaOf(one).FindAsync("17"));
        Assert.Equal(SignalOutcome.NotFound, await SagaOf(one).SignalAsync("17", "approval"));
        using var entered = one.Services.GetRequiredService<CurrentTenant>().Enter("t1");
        Assert.Equal(SagaState.Undone, (await SagaOf(one).FindAsync("17"))?.State);
    }

    [Fact]
    public async Task A_tenant_keeps_its_saga_when_the_result_of_the_other_tenant_expires()
    {
        await using var program = await StartAsync(bank: null);
        foreach (var tenant in (string[])["acme", "globex"])
        {
            _tenant.Value = tenant;
            await SagaOf(program).RunAsync(30, "17");
            await SagaOf(program).SignalAsync("17", "approval");
            await SagaOf(program).RunAsync(30, "17");
        }

        var store = SagaOf(program).Host.Context.Store;
        await store.Storage.WriteAsync([KeyOperation.Delete(store.Keys.RecordOf("17"))], default);

        Assert.Equal(SagaState.Succeeded, (await SagaOf(program).RunAsync(30, "17")).State);
        Assert.Equal(2, _calls.Count);
        await Assert.ThrowsAsync<SagaConflictException>(() => SagaOf(program).RunAsync(31, "17"));
    }

    [Fact]
    public async Task Sagas_without_a_tenant_and_generated_IDs_are_found_by_all()
    {
        await using var program = await StartAsync(bank: null);
        await SagaOf(program).RunAsync(30, "earlier");
        _tenant.Value = "acme";
        var generated = (await SagaOf(program).RunAsync(30)).Id;
        await SagaOf(program).RunAsync(30, "earlier");
        await SagaOf(program).RunAsync(30, "acme:17");

        _tenant.Value = "globex";
        Assert.Equal(SignalOutcome.Accepted, await SagaOf(program).SignalAsync(generated, "approval"));
        _tenant.Value = null;
        Assert.Equal(SignalOutcome.Accepted, await SagaOf(program).SignalAsync("acme:17", "approval"));
        Assert.Equal(3, _calls.Count);
    }

    [Fact]
    public void An_entered_tenant_holds_until_the_application_chooses_another_one()
    {
        using var services = new ServiceCollection().AddTenants(_ => _tenant.Value ?? "default").BuildServiceProvider();
        var current = services.GetRequiredService<CurrentTenant>();
        using (current.Enter("acme"))
        {
            Assert.Equal("acme", current.Name);
            _tenant.Value = "globex";
            Assert.Equal("globex", current.Name);
            _tenant.Value = null;
        }

        Assert.Equal("default", current.Name);
        using var none = current.Enter(null);
        Assert.Null(current.Name);
    }

    private static Saga<int> SagaOf(WebProgram program) => program.Services.GetRequiredService<Saga<int>>();

    private async Task<WebProgram> StartAsync(string? bank)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _tenant.Value = null;
        return await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient($"{cluster.Addresses[0]}", options =>
            {
                options.Root = _root;
                options.RequestTimeout = options.SessionTtl = TimeSpan.FromMinutes(2);
            })
            .AddSingleton(this)
            .AddTenants(_ => _tenant.Value ?? throw new InvalidOperationException("There is no request."))
            .AddSaga<int>("pay", saga => saga.Step<Withdraw>("withdraw").WaitFor("approval", TimeSpan.FromDays(1))
                .Post("deposit", bank ?? "http://127.0.0.1:1").When(_ => bank is not null)));
    }

    private sealed class Context(CurrentTenant current)
    {
        public string? Tenant { get; } = current.Name;
    }

    private sealed class Withdraw(TenantTests test, CurrentTenant tenant) : IUndoableStep<int>
    {
        public Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            var plan = Activity.Current?.GetBaggageItem("plan");
            test._calls.Enqueue($"{input} {tenant.Name} {plan}, inherited: {test._tenant.Value}");
            return Task.FromResult(SagaAnswer.Done);
        }

        public Task<SagaAnswer> UndoAsync(int input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.Done);
    }
}
