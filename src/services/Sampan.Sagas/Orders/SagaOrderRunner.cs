using Sampan.Records;
using Sampan.Running;
using Sampan.Tenants;

namespace Sampan.Orders;

/// <summary>
/// Executes the starts and signals of one saga. It is a keyed service, whose key is the name of the saga. Any thread.
/// </summary>
internal sealed class SagaOrderRunner(SagaContext context, SagaStarter starter, EtcdConnection cluster)
{
    // An application whose signals often come too late must not fill the cluster with the items of this alarm.
    private static readonly TimeSpan _alarmTime = TimeSpan.FromDays(30);

    // The saga of a signal may never start, or may be forgotten already. Such rows must not fill the outbox.
    private static readonly TimeSpan _signalTime = TimeSpan.FromDays(1);

    /// <summary>Sends a signal. Returns null if no saga has its ID.</summary>
    public async Task<SignalOutcome?> SignalAsync(SagaOrder order, CancellationToken stop)
    {
        var tenant = Tenant.Parse(order.Tenant) is { IsUser: false } own ? own : null;
        var found = await new TenantIds(context).FindAsync(tenant, order.ShownId, stop).ConfigureAwait(false);
        if (found?.Uuid is not { } uuid)
        {
            return null;
        }

        var signal = new SagaSignal { Uuid = uuid, Refusal = order.Refusal, At = context.Time.GetUtcNow() };
        return await new SignalSender(context.Cluster, context.Keys)
            .SendAsync(found.Key, order.Step ?? string.Empty, signal, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Executes a row of the outbox. Throws if a later attempt can succeed. An order that can never take effect raises
    /// an alarm instead: if its row stayed, it would hit the next saga with the same ID.
    /// </summary>
    public async Task ExecuteAsync(SagaOrder order, CancellationToken stop)
    {
        var problem = order.Start is { } record
            ? await StartAsync(record, order.Id, stop).ConfigureAwait(false)
            : Explain(order, await SignalAsync(order, stop).ConfigureAwait(false));
        if (problem is null)
        {
            return;
        }

        var tenant = Tenant.Parse(order.Start?.Tenant ?? order.Tenant);
        var id = tenant is { IsUser: false } ? TenantIds.FullIdOf(order.ShownId, tenant) : order.ShownId;
        Running.Log.OrderRejected(context.Logger, order.Name, PlainText.Name(id), problem);
        var key = new AlarmKeys(cluster.Root).ItemsOf(SagaAlarms.OutboxOf(context.Keys)) + id;
        var lease = await cluster.GrantLeaseAsync(_alarmTime, stop).ConfigureAwait(false);
        var text = $"A transaction has committed, but {problem} (saga {id}). Compare the saga with your data.";
        await new ClusterAlarms(cluster).ChangeAsync(key, text, stop, lease).ConfigureAwait(false);
    }

    private string? Explain(SagaOrder order, SignalOutcome? outcome) => outcome switch
    {
        null when context.Time.GetUtcNow() - order.At > _signalTime =>
            $"its signal for {order.Step} has found no saga for a day",
        null => throw new InvalidOperationException(
            $"its signal waits for the saga \"{PlainText.Name(order.ShownId)}\", which does not exist"),
        SignalOutcome.Accepted => null,
        SignalOutcome.Conflict => $"its signal for {order.Step} contradicts an earlier signal",
        SignalOutcome.TooLate => $"the saga no longer waits for its signal for {order.Step}",
        _ => $"its signal is for the step {order.Step}, which this saga does not have",
    };

    private async Task<string?> StartAsync(SagaRecord record, string? id, CancellationToken stop)
    {
        try
        {
            // The time limit of the saga must not expire while its row waits for the cluster.
            await starter.StartAsync(record with { At = context.Time.GetUtcNow() }, id, stop).ConfigureAwait(false);
            return null;
        }
        catch (SagaConflictException)
        {
            return "its saga was not started, because another saga has the ID";
        }
    }
}
