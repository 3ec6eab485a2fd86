using Microsoft.Extensions.DependencyInjection;
using Sampan.Orders;
using Sampan.Records;
using Sampan.Running;

namespace Sampan;

/// <summary>
/// Starts sagas, and reads how far they are. A program gets it by dependency injection after <c>AddSaga</c>. The IDs
/// that callers choose belong to the <see cref="CurrentTenant"/>. Any thread.
/// </summary>
/// <typeparam name="T">The input of the saga.</typeparam>
public sealed class Saga<T>
{
    private readonly SagaContext _context;
    private readonly SagaStarter _starter;
    private readonly SagaOrders<T> _orders;
    private readonly SagaOutbox _outbox;

    internal Saga(SagaContext context, SagaHost host, SagaOrders<T> orders, IServiceProvider services)
    {
        _context = context;
        _orders = orders;
        _outbox = services.GetRequiredService<SagaOutbox>();
        _starter = new SagaStarter(context, host) { Tenants = services.GetRequiredService<CurrentTenant>() };
        Host = host;
        Runner = new SagaOrderRunner(context, _starter, services.GetRequiredService<EtcdSharedSession>().Connection);
    }

    /// <summary>Executes the starts and signals of the outbox.</summary>
    internal SagaOrderRunner Runner { get; }

    /// <summary>Executes the sagas in this process.</summary>
    internal SagaHost Host { get; }

    /// <summary>
    /// Starts a saga, and returns when it has ended, waits for a signal or has raised an alarm. Cancellation ends the
    /// wait, not the saga.
    /// </summary>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> RunAsync(T input, CancellationToken cancellation = default) =>
        RunAsync(_orders.Describe(input), id: null, cancellation);

    /// <summary>
    /// The same with an ID of the caller, such as the number of an order. If the ID is known, no other saga starts, and
    /// the result is that of the first one.
    /// </summary>
    /// <exception cref="ArgumentException">The ID is not allowed.</exception>
    /// <exception cref="SagaConflictException">The ID belongs to a saga with another input.</exception>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> RunAsync(T input, string id, CancellationToken cancellation = default) =>
        RunAsync(_orders.Describe(input), SagaStarter.Checked(id), cancellation);

    /// <summary>
    /// Starts a saga, and returns when the cluster has stored it. In transactional code, it returns at once, and the
    /// saga starts if and only if the transaction commits.
    /// </summary>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> StartAsync(T input, CancellationToken cancellation = default) =>
        StartAsync(_orders.Describe(input), id: null, cancellation);

    /// <summary>The same with an ID of the caller, such as the number of an order.</summary>
    /// <exception cref="ArgumentException">The ID is not allowed.</exception>
    /// <exception cref="SagaConflictException">The ID belongs to a saga with another input.</exception>
    /// <exception cref="EtcdException">
    /// The cluster did not answer, or refused it. The saga can have started.
    /// </exception>
    public Task<SagaResult> StartAsync(T input, string id, CancellationToken cancellation = default) =>
        StartAsync(_orders.Describe(input), SagaStarter.Checked(id), cancellation);

    /// <summary>
    /// Returns how far a saga is; null if it is unknown. Results are kept for <see cref="SagaBuilder{T}.KeepResults"/>.
    /// </summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public async Task<SagaResult?> FindAsync(string id, CancellationToken cancellation = default) =>
        await _starter.FindAsync(SagaStarter.Checked(id), cancellation).ConfigureAwait(false) switch
        {
            { Open: { } open } => _context.ResultOf(id, open),
            { Ended: { } ended } => _context.ResultOf(id, ended),
            _ => null,
        };

    /// <summary>
    /// Lets a saga continue after a step of <see cref="SagaBuilder{T}.WaitFor"/>, also if the saga has not reached the
    /// step yet. Any instance can send the signal. The first signal for a step decides, so a retry is safe.
    /// </summary>
    /// <exception cref="ArgumentException">The ID is not allowed, or no step with this name waits.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public Task<SignalOutcome> SignalAsync(string id, string step, CancellationToken cancellation = default) =>
        SendAsync(_orders.Signal(id, step, refusal: null), cancellation);

    /// <summary>Like <see cref="SignalAsync"/>, but the signal refuses the step, so the saga is undone.</summary>
    /// <exception cref="ArgumentException">The ID, the step or the reason is not allowed.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public Task<SignalOutcome> RefuseAsync(
        string id, string step, string reason, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        return SendAsync(_orders.Signal(id, step, reason), cancellation);
    }

    private async Task<SagaResult> RunAsync(SagaRecord record, string? id, CancellationToken stop)
    {
        await CurrentTransaction.RequireNoneAsync(
            $"The saga {_orders.Name} cannot run inside a transaction, which may still roll back. Call StartAsync, "
            + "which starts it after the commit.").ConfigureAwait(false);
        return await _starter.RunAsync(record, id, stop).ConfigureAwait(false);
    }

    private async Task<SagaResult> StartAsync(SagaRecord record, string? id, CancellationToken stop)
    {
        var order = new SagaOrder { Name = _orders.Name, Id = id, Start = record };
        if (await _outbox.TryJoinAsync(order).ConfigureAwait(false))
        {
            return new SagaResult(order.ShownId, SagaState.Running);
        }

        return await _starter.StartAsync(record, id, stop).ConfigureAwait(false);
    }

    private async Task<SignalOutcome> SendAsync(SagaOrder signal, CancellationToken stop)
    {
        await CurrentTransaction.RequireNoneAsync(
            $"Inside a transaction, a signal for the saga {_orders.Name} has no outcome yet. Send it with IOutbox, "
            + "which delivers it after the commit.").ConfigureAwait(false);
        return await Runner.SignalAsync(signal, stop).ConfigureAwait(false) ?? SignalOutcome.NotFound;
    }
}
