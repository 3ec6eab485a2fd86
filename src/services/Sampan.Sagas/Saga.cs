using Microsoft.Extensions.DependencyInjection;
using Sampan.Orders;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;

namespace Sampan;

/// <summary>
/// Starts sagas, and reads how far they are. An application gets it by dependency injection after <c>AddSaga</c>. The
/// IDs that callers choose belong to the <see cref="CurrentTenant"/>. Any thread.
/// </summary>
/// <typeparam name="T">The input of the saga.</typeparam>
public sealed class Saga<T>
{
    private const int PageSagasMax = 1000;

    private readonly SagaContext _context;
    private readonly SagaStarter _starter;
    private readonly SagaOrders<T> _orders;
    private readonly SagaOutbox _outbox;
    private readonly CurrentTenant _tenants;

    internal Saga(SagaHost host, SagaOrders<T> orders, IServiceProvider services)
    {
        _context = host.Context;
        _orders = orders;
        _outbox = services.GetRequiredService<SagaOutbox>();
        _tenants = services.GetRequiredService<CurrentTenant>();
        _starter = new SagaStarter(host);
        Host = host;
        Runner = new SagaOrderRunner(host);
    }

    /// <summary>Executes the starts and signals of the outbox.</summary>
    internal SagaOrderRunner Runner { get; }

    /// <summary>Runs the sagas in this process.</summary>
    internal SagaHost Host { get; }

    private Tenants.Tenant? Tenant => _tenants.Find() is { IsUser: false } tenant ? tenant : null;

    /// <summary>
    /// Starts a saga, and returns when it has ended, has reached a wait or a delay, or has raised an alarm.
    /// Cancellation ends the wait, not the saga.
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

    /// <summary>
    /// The same with an ID of the caller, such as the number of an order. Only in transactional code, the start
    /// replaces an undone saga with this ID.
    /// </summary>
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
        await ReadAsync(id, cancellation).ConfigureAwait(false) is { } saga
            ? _context.ResultOf(saga.Id, saga.Record)
            : null;

    /// <summary>
    /// Returns when a saga has succeeded or is undone, however long its waits and alarms last. It returns null if the
    /// saga is unknown, and never starts one.
    /// </summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public async Task<SagaResult?> WaitAsync(string id, CancellationToken cancellation = default)
    {
        await RequireNoTransactionAsync("be awaited", "Wait for it after the commit.").ConfigureAwait(false);
        return await ReadAsync(id, cancellation).ConfigureAwait(false) is { } saga
            ? await _starter.WaitAsync(saga, record => record.HasEnded, cancellation).ConfigureAwait(false)
            : null;
    }

    /// <summary>
    /// Undoes a saga, and returns true if it is undone or certainly will be. It returns false if the saga is unknown,
    /// has succeeded, or has reached its first step without an undo. A retry is safe.
    /// </summary>
    /// <exception cref="InvalidOperationException">The saga is from a backup, so an operator must decide.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The saga can be canceled.</exception>
    public async Task<bool> CancelAsync(string id, string reason, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        await RequireNoTransactionAsync("be canceled", "Send a message whose handler cancels it.")
            .ConfigureAwait(false);
        if (await ReadAsync(id, cancellation).ConfigureAwait(false) is not { } saga)
        {
            return false;
        }

        var restored = await _context.ReadRestoredAsync(cancellation).ConfigureAwait(false);
        return await _context.Store.ChangeAsync(saga.AsFound, Decide, cancellation).ConfigureAwait(false);

        (SagaRecord?, bool) Decide(SagaRecord? record)
        {
            var (next, isUndone) = ChangeRules.Cancel(record, PlainText.Line(reason), _context.Clock.Now);
            return next is not null && (next.Paused || next.Behind || ClaimRules.IsOfBackup(next, restored))
                ? throw new InvalidOperationException(
                    $"The saga \"{id}\" is from a backup, so its later steps may have run. "
                    + "Only an operator can undo it.")
                : (next is null ? null : next with { CanceledAt = _context.Time.GetUtcNow() }, isUndone);
        }
    }

    /// <summary>
    /// Returns a page of the sagas of the current tenant, or of all sagas for code without a tenant. A saga that is
    /// selected during the whole listing appears once.
    /// </summary>
    /// <param name="selection">Which sagas to list.</param>
    /// <param name="position">The <see cref="SagaPage.Next"/> of the previous page; null for the first one.</param>
    /// <param name="count">How many sagas to read, from 1 to 1,000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public async Task<SagaPage> ListAsync(
        SagaSelection selection = SagaSelection.Open,
        string? position = null,
        int count = 100,
        CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, PageSagasMax);
        if (!Enum.IsDefined(selection))
        {
            throw new ArgumentException(
                $"The selection is {selection}; it must be Open, Failing or Finished.", nameof(selection));
        }

        var caller = _tenants.Find();
        await Host.RequireReadyAsync(cancellation).ConfigureAwait(false);
        List<SagaEntry> own;
        do
        {
            var page = await _context.Store.ListAsync(selection, position, count, cancellation).ConfigureAwait(false);
            own = [.. page.Sagas.Select(found => found.Entry).OfType<SagaEntry>().Where(IsVisible)];
            position = page.Next;
        }
        while (own.Count == 0 && position is not null);

        // A position contains an ID, which must not be that of another tenant.
        return new SagaPage(
            own.ConvertAll(saga => _context.ResultOf(saga.Id, saga.Record)),
            position is null || caller is null ? position : _context.Store.PositionOf(selection, own[^1]));

        bool IsVisible(SagaEntry saga) =>
            caller is null || Tenants.Tenant.Parse(saga.Record.Tenant)?.Is(caller) == true;
    }

    /// <summary>
    /// Lets a saga continue after a step of <see cref="SagaBuilder{T}.WaitFor"/>, also if the saga has not reached the
    /// step yet. Any instance can send the signal. The first signal for a step decides, so a retry is safe.
    /// </summary>
    /// <exception cref="ArgumentException">The ID is not allowed, or no step with this name waits.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public Task<SignalOutcome> SignalAsync(string id, string step, CancellationToken cancellation = default) =>
        SendAsync(_orders.Signal(id, step, refusal: null), cancellation);

    /// <summary>The same for a step that waits for a value, which becomes its result.</summary>
    /// <exception cref="ArgumentException">The ID, the step or the value is not allowed.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public Task<SignalOutcome> SignalAsync<TValue>(
        string id, string step, TValue value, CancellationToken cancellation = default) =>
        SendAsync(_orders.SignalWith(id, step, value), cancellation);

    /// <summary>
    /// Sends a signal that refuses the step, so the saga is undone. After a step without an undo, it raises an alarm.
    /// </summary>
    /// <exception cref="ArgumentException">The ID, the step or the reason is not allowed.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public Task<SignalOutcome> RefuseAsync(
        string id, string step, string reason, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        return SendAsync(_orders.Signal(id, step, reason), cancellation);
    }

    private ValueTask RequireNoTransactionAsync(string action, string advice) => CurrentTransaction.RequireNoneAsync(
        $"The saga {_orders.Name} cannot {action} inside a transaction, which may still roll back. {advice}");

    private async Task<SagaEntry?> ReadAsync(string id, CancellationToken stop)
    {
        var tenant = Tenant;
        SagaStarter.Checked(id);
        await Host.RequireReadyAsync(stop).ConfigureAwait(false);
        return await TenantIds.FindAsync(_context.Store, tenant, id, stop).ConfigureAwait(false);
    }

    private async Task<SagaResult> RunAsync(SagaRecord record, string? id, CancellationToken stop)
    {
        if (CurrentTransaction.Value is not null)
        {
            await RequireNoTransactionAsync("run", "Call StartAsync, which starts it after the commit.")
                .ConfigureAwait(false);
        }

        return await _starter.RunAsync(record, id, stop).ConfigureAwait(false);
    }

    private async Task<SagaResult> StartAsync(SagaRecord record, string? id, CancellationToken stop)
    {
        var order = new SagaOrder { Name = _orders.Name, Id = id, Start = record };
        if (await _outbox.TryStartAsync(order).ConfigureAwait(false))
        {
            return new SagaResult(order.ShownId, SagaState.Running);
        }

        var saga = await _starter.StartAsync(record, id, isOfOutbox: false, stop).ConfigureAwait(false);
        return _context.ResultOf(saga.Id, saga.Record);
    }

    private async Task<SignalOutcome> SendAsync(SagaOrder signal, CancellationToken stop)
    {
        await CurrentTransaction.RequireNoneAsync(
            $"Inside a transaction, send a signal for the saga {_orders.Name} with IOutbox, which delivers it after "
            + "the commit.").ConfigureAwait(false);
        return await Runner.SignalAsync(signal, stop).ConfigureAwait(false);
    }
}
