using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Orders;
using Sampan.Outbox;
using Sampan.Persistence;
using Sampan.Running;
using Sampan.Testing;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Runs whole sagas in a test, without a cluster and with virtual time. It uses the code that runs them in production,
/// and delivers the starts and signals that transactions commit. Use it from one test at a time.
/// </summary>
/// <remarks>
/// The time stands still until you call <see cref="AdvanceAsync"/>. Only while you await <c>RunAsync</c> or
/// <c>WaitAsync</c> of a saga, it skips to the next retry or timeout by itself.
/// </remarks>
/// <example>
/// <code>
/// await using var test = new SagaTester(services => services.AddSaga&lt;Order&gt;("order", saga => saga
///     .Step&lt;Reserve&gt;("reserve").WaitFor("paid", TimeSpan.FromDays(3))));
/// await test.Saga&lt;Order&gt;().RunAsync(order, "17");
/// await test.AdvanceAsync(TimeSpan.FromDays(3));
/// </code>
/// </example>
public sealed class SagaTester : IAsyncDisposable
{
    // A step that fails forever is retried once a minute, so this ends a wait for it after about two weeks.
    private const int SkipsMax = 20_000;

    private readonly VirtualTime _time = new();
    private readonly MemoryCluster _cluster = new();
    private readonly RecordedEntries _recorded = new();
    private readonly List<SagaOrder> _undelivered = [];
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ServiceProvider _services;
    private readonly List<SagaHost> _hosts;
    private readonly SagaScheduler _scheduler;
    private int _skips;

    /// <summary>Creates the services. No hosted service starts.</summary>
    /// <param name="configure">Adds the sagas, and what their steps inject.</param>
    public SagaTester(Action<IServiceCollection> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var services = new ServiceCollection();
        configure(services);
        var environment = new SagaEnvironment("/sampan", new MemorySagaStorage(_time), _cluster, _time);
        _services = services.AddLogging().AddSingleton<TimeProvider>(_time).AddSingleton(_recorded)
            .AddSingleton(environment with { SkipTimeAsync = SkipAsync })
            .BuildServiceProvider(validateScopes: true);
        _hosts = [.. _services.GetServices<SagaHost>()];
        _hosts.ForEach(host => host.StartWithoutLoops());
        _scheduler = new SagaScheduler(_time, () => _hosts, DeliverAsync);
    }

    /// <summary>The services, for example to create a scope that fills a database or reads it.</summary>
    public IServiceProvider Services => _services;

    /// <summary>The virtual clock. Steps get it when they inject a <see cref="TimeProvider"/>.</summary>
    public TimeProvider Time => _time;

    /// <summary>Returns the saga with an input type.</summary>
    public Saga<T> Saga<T>() => _services.GetService<Saga<T>>() ?? throw new InvalidOperationException(
        $"No saga has the input {typeof(T).Name}. Call AddSaga<{typeof(T).Name}> in the tester's services.");

    /// <summary>
    /// Lets time pass, and returns when all steps, retries and timeouts until then have run. Pass
    /// <see cref="TimeSpan.Zero"/> to run only what is due now, for example after a signal.
    /// </summary>
    public async Task AdvanceAsync(TimeSpan duration, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            _skips = 0;
            await _scheduler.AdvanceToAsync(_time.GetUtcNow() + duration, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Returns the alarms that an operator would see, such as <c>sagas.order.pay</c>, with their texts.
    /// </summary>
    public async Task<IReadOnlyList<(string Name, string Text)>> ReadAlarmsAsync(
        CancellationToken cancellation = default)
    {
        var alarms = _cluster.Alarms.Select(alarm => (Name: alarm.Key.Alarm, Text: alarm.Value)).ToList();
        foreach (var store in _hosts.Select(host => host.Context.Store))
        {
            var prefix = store.Keys.Alarms;
            var keys = await store.Storage.ScanAsync(KeySpan.Prefix(prefix), int.MaxValue, isBack: false, cancellation)
                .ConfigureAwait(false);
            foreach (var key in keys)
            {
                var stored = await store.Storage.ReadAsync(key, cancellation).ConfigureAwait(false);
                var text = Encoding.UTF8.GetString(stored.GetValueOrDefault().Value.Span);
                alarms.Add((key[prefix.Length..].Split('/')[0], text));
            }
        }

        return [.. alarms.OrderBy(alarm => alarm.Name, StringComparer.Ordinal)];
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _services.DisposeAsync().ConfigureAwait(false);
        _turn.Dispose();
    }

    private async Task SkipAsync(CancellationToken stop)
    {
        // Another caller has run the sagas meanwhile, so this one reads its saga again before the time moves.
        var hasWaited = !await _turn.WaitAsync(TimeSpan.Zero, stop).ConfigureAwait(false);
        if (hasWaited)
        {
            await _turn.WaitAsync(stop).ConfigureAwait(false);
        }

        try
        {
            if (!hasWaited && (++_skips > SkipsMax || !await _scheduler.TrySkipAsync(stop).ConfigureAwait(false)))
            {
                _skips = 0;
                var alarms = (await ReadAlarmsAsync(stop).ConfigureAwait(false))
                    .Select(alarm => $"{alarm.Name}: {alarm.Text}");
                throw new InvalidOperationException(
                    "The saga does not end by itself. The alarms are: "
                    + string.Join("; ", alarms.DefaultIfEmpty("none")));
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    // An order that must wait, such as a signal before its start, stays for the next round.
    private async Task<bool> DeliverAsync(CancellationToken stop)
    {
        _undelivered.AddRange(_recorded.TakeOrders().Select(SagaOutbox.OrderOf).OfType<SagaOrder>());
        var count = _undelivered.Count;
        foreach (var order in _undelivered.ToList())
        {
            var runner = _services.GetRequiredKeyedService<SagaOrderRunner>(order.Name);
            if (await Failures.OfAsync(runner.ExecuteAsync(order, stop)).ConfigureAwait(false) is null)
            {
                _undelivered.Remove(order);
            }
        }

        return _undelivered.Count < count;
    }
}
