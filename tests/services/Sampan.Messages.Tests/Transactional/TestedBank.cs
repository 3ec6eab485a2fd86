using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>A service with transactional code and no cluster. Ann has 100.</summary>
internal sealed class TestedBank : IAsyncDisposable
{
    private readonly Scripted.Script _script = new();

    public TestedBank(
        Bank bank,
        Action<IServiceCollection>? add = null,
        Action<SampanTransactionOptions>? configure = null,
        bool retries = false)
    {
        Bank = bank;
        Tester = new TransactionTester(services =>
        {
            AddDatabase(services, bank, configure, retries).AddSingleton(_script);
            add?.Invoke(services);
        });
    }

    public Bank Bank { get; }

    public TransactionTester Tester { get; }

    public Func<Scripted, Task<SagaAnswer>> Code
    {
        get => _script.Code;
        set => _script.Code = value;
    }

    public List<string> Sent => [.. Tester.Sent<string>("orders").Select(message => message.Value)];

    public static IServiceCollection AddDatabase(
        IServiceCollection services,
        Bank bank,
        Action<SampanTransactionOptions>? configure = null,
        bool retries = false)
    {
        if (!bank.HasContext)
        {
            return services.AddTransactions<DbConnection>(_ => bank.Connect(), configure);
        }

        return services.AddTransactions<BankContext>(configure).AddDbContextPool<BankContext>(options => bank
            .Configure(options, retries)
            .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning)));
    }

    public static Task RequestAsync(IServiceProvider services, Bank bank, Func<Scripted, Task> code) => bank.HasContext
        ? services.GetRequiredService<Transactions<BankContext>>().RunAsync(code)
        : services.GetRequiredService<Transactions<DbConnection>>().RunAsync(code);

    public Task<SagaAnswer> CallAsync(SagaCall call, int amount = 30) => Bank.HasContext
        ? Tester.CallStepAsync<Order, Scripted.InContext>(new Order("ann", amount), call)
        : Tester.CallStepAsync<Order, Scripted.InConnection>(new Order("ann", amount), call);

    public Task HandleAsync(string id, int amount = 30) => Bank.HasContext
        ? Tester.HandleAsync<Order, Scripted.InContext>(new Order("ann", amount), options: new() { Id = id })
        : Tester.HandleAsync<Order, Scripted.InConnection>(new Order("ann", amount), options: new() { Id = id });

    public Task RequestAsync(Func<Scripted, Task> code) => RequestAsync(Tester.Services, Bank, code);

    /// <summary>Checks ann's balance, and all messages that were committed.</summary>
    public async Task AssertAsync(decimal balance, params string[] sent)
    {
        var stored = await Bank.ReadAsync("""select "Balance" from "Accounts" where "Owner" = 'ann'""");
        Assert.Equal(balance, decimal.Parse(stored!, System.Globalization.CultureInfo.InvariantCulture));
        Assert.Equal(sent, Sent);
    }

    public ValueTask DisposeAsync() => Tester.DisposeAsync();
}
