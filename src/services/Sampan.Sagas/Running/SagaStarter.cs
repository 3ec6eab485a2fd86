using System.Diagnostics;
using System.Text.Json;
using Sampan.Earlier;
using Sampan.Records;
using Sampan.Tenants;

namespace Sampan.Running;

/// <summary>Starts sagas and reads their results, without the type of their input. Any thread.</summary>
internal sealed class SagaStarter(SagaContext context, SagaHost host)
{
    private const int InputBytesMax = SagaJson.ValuesBytesMax;

    private static readonly TimeSpan _readInterval = TimeSpan.FromSeconds(1);

    /// <summary>The tenant of the calling code; null if sagas have no tenants.</summary>
    public CurrentTenant? Tenants { get; init; }

    /// <summary>Returns the ID, or throws if it is not allowed.</summary>
    public static string Checked(string id) => SagaKeys.IsId(id)
        ? id
        : throw new ArgumentException(
            $"The ID of the saga is \"{PlainText.Name(id)}\"; {SagaKeys.IdRule}.", nameof(id));

    /// <summary>Returns the record of a new saga of the calling code. Throws if its input is too large.</summary>
    public static SagaRecord Describe(
        IReadOnlyList<SagaStepRecord> steps, JsonElement input, Tenant? tenant, TimeProvider time)
    {
        // An ID of the caller can return later for another saga, so the services see only the UUID.
        var record = new SagaRecord
        {
            Format = SagaJson.Format,
            Uuid = Guid.CreateVersion7(time.GetUtcNow()).ToString(),
            Steps = steps,
            Input = input,
            Trace = Activity.Current?.Id,
            Baggage = Baggage.ReadCurrent(),
            Tenant = tenant?.ToString(),
            At = time.GetUtcNow(),
        };
        if (SagaJson.SizeOf(record) is var length and > InputBytesMax)
        {
            var subject = steps.Any(step => step.Item is not null) ? "The input with its items" : "The input";
            throw new ArgumentException(
                $"{subject} has {length:N0} bytes as JSON; it can have {InputBytesMax:N0}.", nameof(input));
        }

        return record;
    }

    /// <summary>Starts a saga, and returns when it has ended, waits for a signal or has an alarm.</summary>
    public async Task<SagaResult> RunAsync(SagaRecord record, string? id, CancellationToken cancellation)
    {
        var (key, start) = await BeginAsync(record, id, cancellation).ConfigureAwait(false);
        return await WaitAsync(key, start.Owner, cancellation).ConfigureAwait(false);
    }

    /// <summary>Waits like <see cref="RunAsync"/> for a saga that has started. The owner is null if this instance
    /// does not execute the saga.</summary>
    public async Task<SagaResult> WaitAsync(string key, SagaOwner? owner, CancellationToken cancellation)
    {
        if (owner is not null)
        {
            var settled = await owner.Settled.WaitAsync(cancellation).ConfigureAwait(false);
            if (settled.HasEnded || (settled.WaitingFor is null && owner.Saga.Record.Error is not null))
            {
                return settled;
            }
        }

        // Another instance executes it, or it has reached a wait.
        while (true)
        {
            var next = owner?.SettledAgainAsync() ?? new TaskCompletionSource().Task;
            var (result, isFailing) = await ReadAsync(key, cancellation).ConfigureAwait(false);
            if (result is null || result.HasEnded || isFailing
                || await IsWithoutSignalAsync(key, result, cancellation).ConfigureAwait(false))
            {
                return result ?? new SagaResult(key, SagaState.Running, "The cluster no longer has this saga.");
            }

            await next.WaitAsync(_readInterval, context.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Starts a saga, and returns when the cluster has stored it.</summary>
    public async Task<SagaResult> StartAsync(SagaRecord record, string? id, CancellationToken cancellation)
    {
        var (key, start) = await BeginAsync(record, id, cancellation).ConfigureAwait(false);
        return start.Ended is { } ended ? context.ResultOf(key, ended)
            : (start.Open ?? start.Owner?.Saga.Record) is { } open ? context.ResultOf(key, open)
            : new SagaResult(key, SagaState.Running);
    }

    /// <summary>Returns the saga that the calling code means with an ID; null if there is none.</summary>
    public Task<TenantIds.Found?> FindAsync(string id, CancellationToken cancellation) =>
        new TenantIds(context).FindAsync(Tenants?.Find() is { IsUser: false } tenant ? tenant : null, id, cancellation);

    /// <summary>Returns the record of an open saga; null if it has ended or is unknown.</summary>
    public async Task<SagaRecord?> FindOpenAsync(string id, CancellationToken cancellation)
    {
        var key = $"{context.Keys.Open}{id}";
        var open = await context.Cluster.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false);
        return open.Find(key) is { } found ? SagaJson.ParseOpen(found) : null;
    }

    // A caller that has sent the signal wants to know what follows. The key is also missing if the owner has just used
    // the signal, so the record is read again.
    private async Task<bool> IsWithoutSignalAsync(string id, SagaResult result, CancellationToken cancellation)
    {
        if (result.WaitingFor is not { } step)
        {
            return false;
        }

        var key = context.Keys.SignalOf(id, step);
        var signals = await context.Cluster.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false);
        return await FindOpenAsync(id, cancellation).ConfigureAwait(false) is { } record
            && string.Equals(record.WaitingFor, step, StringComparison.Ordinal)
            && SagaJson.ParseSignal(signals.Find(key), record) is null;
    }

    private bool HasAnotherInput(SagaStart start, JsonElement input) => start switch
    {
        { Ended: { Values: null } ended } => !EarlierInputs.Matches(ended, input),
        { Ended: { } ended } => !string.Equals(ended.Values, ValuesOf(input), StringComparison.Ordinal),
        { Open: { } open } => !string.Equals(ValuesOf(open.Input), ValuesOf(input), StringComparison.Ordinal),
        _ => false,
    };

    private string ValuesOf(JsonElement input) => InputValues.HashOf(context.Calls.IdentityOf(input));

    private async Task<(string Id, SagaStart Start)> BeginAsync(
        SagaRecord record, string? id, CancellationToken cancellation)
    {
        var uuid = record.Uuid;
        var tenant = Tenant.Parse(record.Tenant);
        var session = await host.SessionAsync(cancellation).ConfigureAwait(false);
        var (key, start) = id is not null && tenant is { IsUser: false }
            ? await new TenantIds(context).StartAsync(session, tenant, id, record, cancellation).ConfigureAwait(false)
            : (id ?? uuid, await session.StartAsync(id ?? uuid, record, cancellation).ConfigureAwait(false));
        return HasAnotherInput(start, record.Input)
            ? throw new SagaConflictException($"The saga \"{id}\" exists with another input.")
            : (key, start);
    }

    /// <summary>Returns how far a saga is, and whether it has an alarm. The result is null if the ID is
    /// unknown.</summary>
    public async Task<(SagaResult? Result, bool IsFailing)> ReadAsync(string id, CancellationToken cancellation)
    {
        // A saga can end between the two reads, but an ended one never opens again under the same ID.
        var keys = context.Keys;
        if (await FindOpenAsync(id, cancellation).ConfigureAwait(false) is { } record)
        {
            return (context.ResultOf(id, record), record.Error is not null);
        }

        var ended = await context.Cluster.ReadAsync(EtcdRange.Key($"{keys.Ended}{id}"), cancellation)
            .ConfigureAwait(false);
        return ended.Find($"{keys.Ended}{id}") is { } key && SagaJson.ParseEnded(key) is { } result
            ? (context.ResultOf(id, result), false)
            : default;
    }
}
