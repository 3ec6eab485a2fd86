using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Orders;

/// <summary>
/// Executes the starts and signals of one saga. It is a keyed service, whose key is the name of the saga. Any thread.
/// </summary>
internal sealed class SagaOrderRunner(SagaHost host)
{
    // The saga of a signal may never start, or may be forgotten already. Such rows must not fill the outbox.
    private static readonly TimeSpan _signalTime = TimeSpan.FromDays(1);

    private readonly SagaContext _context = host.Context;

    /// <summary>Sends a signal.</summary>
    /// <exception cref="ArgumentException">The saga can never use it.</exception>
    public async Task<SignalOutcome> SignalAsync(SagaOrder order, CancellationToken stop)
    {
        var sent = await SendAsync(order, stop).ConfigureAwait(false);
        return sent.Mistake is { } mistake
            ? throw new ArgumentException(
                $"The saga \"{PlainText.Name(order.ShownId)}\" cannot use the signal: {mistake}.", nameof(order))
            : sent.Outcome;
    }

    /// <summary>
    /// Executes a row of the outbox. Throws if a later attempt can succeed. An order that can never take effect raises
    /// an alarm instead: if its row stayed, it would hit the next saga with the same ID.
    /// </summary>
    public async Task ExecuteAsync(SagaOrder order, CancellationToken stop)
    {
        host.RequireNoObstacle();
        var problem = order.Start is { } record
            ? await StartAsync(record, order.Id, stop).ConfigureAwait(false)
            : Explain(order, await SendAsync(order, stop).ConfigureAwait(false));
        if (problem is null)
        {
            return;
        }

        var tenant = TenantIds.OwnerOf(order.Start?.Tenant ?? order.Tenant);
        var id = tenant is null ? order.ShownId : TenantIds.FullIdOf(order.ShownId, tenant);
        Running.Log.OrderRejected(_context.Logger, order.Name, PlainText.Name(id), problem);
        var text = $"A transaction has committed, but {problem} (saga {id}). Compare the saga with your data.";
        await _context.Environment.Cluster.RaiseAsync(SagaAlarms.OutboxOf(_context.Keys), id, text, stop)
            .ConfigureAwait(false);
    }

    private async Task<Sent> SendAsync(SagaOrder order, CancellationToken stop)
    {
        await host.RequireReadyAsync(stop).ConfigureAwait(false);
        var found = await TenantIds.FindAsync(_context.Store, TenantIds.OwnerOf(order.Tenant), order.ShownId, stop)
            .ConfigureAwait(false);
        return await _context.Store.ChangeAsync(found?.AsFound ?? FoundSaga.Absent(order.ShownId), Decide, stop)
            .ConfigureAwait(false);

        (SagaRecord?, Sent) Decide(SagaRecord? record)
        {
            // The transaction of the signal has seen a start that is still to replace this saga.
            var awaitsStart = record is null || (order.Uuid is { } uuid && StartRules.IsGivenUp(record)
                && !record.HasStart(uuid) && !record.HasReplaced(uuid));
            if (record is null || awaitsStart)
            {
                return (null, new Sent(SignalOutcome.NotFound) { AwaitsStart = true });
            }

            var step = order.Step ?? string.Empty;
            var (next, outcome) = ChangeRules.Signal(record, step, order.Signal, _context.Clock.Now);
            if (next is not null && ChangeRules.FindMistake(record, step, order.Signal) is { } mistake)
            {
                return (null, new Sent(outcome) { Mistake = mistake });
            }

            return (next, new Sent(outcome) { IsGivenUp = StartRules.IsGivenUp(record) });
        }
    }

    private string? Explain(SagaOrder order, Sent sent) => sent switch
    {
        { AwaitsStart: true } when _context.Time.GetUtcNow() - order.At > _signalTime =>
            $"its signal for {order.Step} has found no saga for a day",
        { AwaitsStart: true } => throw new InvalidOperationException(
            $"its signal waits for the saga \"{PlainText.Name(order.ShownId)}\", which does not exist"),
        { Mistake: { } mistake } => $"the saga cannot use its signal: {mistake}",
        { Outcome: SignalOutcome.Accepted } => null,
        { Outcome: SignalOutcome.Conflict } => $"its signal for {order.Step} contradicts an earlier signal",

        // The refusal has what it wanted.
        { Outcome: SignalOutcome.TooLate, IsGivenUp: true } when order.Refusal is not null => null,
        { Outcome: SignalOutcome.TooLate } => $"the saga no longer waits for its signal for {order.Step}",
        _ => $"its signal is for the step {order.Step}, which this saga does not have",
    };

    private async Task<string?> StartAsync(SagaRecord record, string? id, CancellationToken stop)
    {
        try
        {
            await new SagaStarter(host).StartAsync(record, id, isOfOutbox: true, stop).ConfigureAwait(false);
            return null;
        }
        catch (SagaConflictException)
        {
            return "its saga was not started, because another saga has the ID";
        }
    }

    // What has happened to a signal.
    private sealed record Sent(SignalOutcome Outcome)
    {
        public bool AwaitsStart { get; init; }

        public bool IsGivenUp { get; init; }

        public string? Mistake { get; init; }
    }
}
