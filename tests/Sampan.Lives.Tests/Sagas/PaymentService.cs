using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Orders;
using Sampan.Running;
using Sampan.Testing;

namespace Sampan.Lives.Tests.Sagas;

/// <summary>One instance of the application, with the product's code from <c>AddSaga</c> to its requests.</summary>
internal sealed class PaymentService : ILoggerProvider, ILogger
{
    private readonly World _world;
    private readonly ServiceProvider _services;
    private readonly IHostedService[] _hosted;

    public PaymentService(World world, KeyValueCluster cluster, KeyValueStore database, Bank bank, int version)
    {
        _world = world;
        Version = version;
        Process = new AppProcess(world) { ClockError = world.Random.Chance(1, 2) ? DrawClockError() : TimeSpan.Zero };
        Link = new ClusterLink(world, cluster, Process);
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(new LoggerFactory([this]))
            .AddSingleton(bank)
            .AddSingleton(Process)
            .AddSingleton<TimeProvider>(Process)
            .AddSingleton(new SagaEnvironment("/sampan", Link, new MemoryCluster(), Process)
            {
                ClaimTime = TimeSpan.FromSeconds(6),
            })
            .AddMessaging()
            .AddTransactions(_ => database);
        if (version == 0)
        {
            Add<PaymentSaga.FirstInput>(services, (payment, amount) => new(payment.Id, amount));
        }
        else
        {
            Add<PaymentSaga.LaterInput>(
                services, (payment, amount) => new(payment.Id, amount, payment.Discount > 0 ? payment.Discount : null));
        }

        _services = services.BuildServiceProvider();
        _hosted = [_services.GetRequiredService<SagaHost>(), _services.GetRequiredService<KeyOrders>()];
    }

    /// <summary>The calls of a saga, whichever type its input has.</summary>
    internal interface IApi
    {
        Task<SagaResult> StartAsync(Payment payment, long amount, bool isAwaited);

        Task<SignalOutcome> SignalAsync(string id, string step, long? value, bool isInTransaction);

        Task<SignalOutcome> SettleAsync(string id);

        Task<bool> CancelAsync(string id);

        Task<SagaResult?> WaitAsync(string id);

        Task<SagaPage> ListAsync(SagaSelection selection, string? position);
    }

    public required string Name { get; init; }

    public int Version { get; }

    public AppProcess Process { get; }

    public ClusterLink Link { get; }

    public IApi Api => _services.GetRequiredService<IApi>();

    public TimeSpan DrawClockError() => _world.UpTo(7200) - TimeSpan.FromHours(1);

    public Task StartAsync() => Task.WhenAll(_hosted.Select(service => service.StartAsync(default)));

    /// <summary>Stops as a host does, whose calls in progress get some time.</summary>
    public async Task StopAsync()
    {
        using var limit = new CancellationTokenSource(_world.UpTo(2), Process);
        await Task.WhenAll(_hosted.Select(service => service.StopAsync(limit.Token)));
        Process.Kill();
    }

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        _world.Note($"    {Name}: {formatter(state, exception)}");
        if (exception is not null)
        {
            _world.Fail($"{Name} has not expected an exception: {exception}");
        }
    }

    public void Dispose() => Process.Kill();

    private void Add<T>(IServiceCollection services, Func<Payment, long, T> inputOf)
        where T : PaymentSaga.IInput => services
        .AddSaga<T>(PaymentSaga.Name, saga => PaymentSaga.Define(saga, Version))
        .AddSingleton<IApi>(provider => new Calls<T>(provider.GetRequiredService<Saga<T>>(), provider, inputOf));

    private sealed class Calls<T>(Saga<T> saga, IServiceProvider services, Func<Payment, long, T> inputOf) : IApi
    {
        public Task<SagaResult> StartAsync(Payment payment, long amount, bool isAwaited) => isAwaited
            ? saga.RunAsync(inputOf(payment, amount), payment.Id)
            : saga.StartAsync(inputOf(payment, amount), payment.Id);

        public async Task<SignalOutcome> SignalAsync(string id, string step, long? value, bool isInTransaction)
        {
            if (value is not { } amount)
            {
                return await saga.RefuseAsync(id, step, "declined");
            }

            if (!isInTransaction)
            {
                return await saga.SignalAsync(id, step, new PaymentSaga.Value(amount));
            }

            await using var scope = services.CreateAsyncScope();
            return await scope.ServiceProvider.GetRequiredService<Transactions<KeyTransaction>>()
                .RunAsync((IOutbox outbox) => outbox.TrySignalSagaAsync<T, PaymentSaga.Value>(id, step, new(amount)));
        }

        public Task<SignalOutcome> SettleAsync(string id) => saga.SignalAsync(id, "settlement");

        public Task<bool> CancelAsync(string id) => saga.CancelAsync(id, "not wanted");

        public Task<SagaResult?> WaitAsync(string id) => saga.WaitAsync(id);

        public Task<SagaPage> ListAsync(SagaSelection selection, string? position) =>
            saga.ListAsync(selection, position, count: 25);
    }
}
