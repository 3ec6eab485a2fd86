using System.Diagnostics;
using System.Text.Json;
using Sampan.Earlier;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Tenants;

namespace Sampan.Running;

/// <summary>Stores new sagas, and claims them in the same write if this instance may run them. Any thread.</summary>
internal sealed class SagaStarter(SagaHost host)
{
    private const int InputBytesMax = SagaJson.ValuesBytesMax;

    private readonly SagaContext _context = host.Context;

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
            Format = EarlierRecords.CanRun(steps) ? EarlierRecords.Format : SagaJson.Format,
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

    /// <summary>Starts a saga, and returns when it has ended, waits or has an alarm.</summary>
    public async Task<SagaResult> RunAsync(SagaRecord record, string? id, CancellationToken stop)
    {
        var (saga, running) = await BeginAsync(record, id, isOfOutbox: false, stop).ConfigureAwait(false);
        saga = running is null ? saga : await running.WaitAsync(stop).ConfigureAwait(false);
        return await WaitAsync(saga, IsSettled, stop).ConfigureAwait(false)
            ?? new SagaResult(id ?? record.Uuid, SagaState.Running, "The cluster no longer has this saga.");
    }

    /// <summary>Starts a saga, and returns when the cluster has stored it.</summary>
    public async Task<SagaEntry> StartAsync(SagaRecord record, string? id, bool isOfOutbox, CancellationToken stop) =>
        (await BeginAsync(record, id, isOfOutbox, stop).ConfigureAwait(false)).Saga;

    /// <summary>Whether a saga has ended, or needs a signal, time or a person.</summary>
    public static bool IsSettled(SagaRecord record) => record switch
    {
        { HasEnded: true } or { Obstacle: not null } or { Due: null } => true,
        { Cancel: not null } => false,
        { WaitingFor: not null } => record.Signal is null && record.Owner.Length == 0,
        _ => record.Error is not null,
    };

    /// <summary>Waits until a saga meets a condition. Returns null if the cluster no longer has it.</summary>
    public async Task<SagaResult?> WaitAsync(SagaEntry saga, Func<SagaRecord, bool> condition, CancellationToken stop)
    {
        var record = saga.Record;
        while (record is not null && !condition(record))
        {
            var changed = _context.Waiters.Add(saga.Id);
            try
            {
                host.RequireWatching();
                record = (await _context.Store.ReadAsync(saga.Id, stop).ConfigureAwait(false)).Record;
                if (record?.HasReplaced(saga.Record.Uuid) == true)
                {
                    return new SagaResult(record.Id ?? saga.Id, SagaState.Undone, "A later start has replaced it.");
                }

                if (record is not null && !condition(record))
                {
                    await (_context.Environment.SkipTimeAsync?.Invoke(stop) ?? changed.Task.WaitAsync(stop))
                        .ConfigureAwait(false);
                }
            }
            finally
            {
                _context.Waiters.Remove(saga.Id, changed);
            }
        }

        return record is null ? null : _context.ResultOf(saga.Id, record);
    }

    private async Task<Begun> BeginAsync(SagaRecord record, string? id, bool isOfOutbox, CancellationToken stop)
    {
        await host.RequireReadyAsync(stop).ConfigureAwait(false);
        var tenant = id is null ? null : TenantIds.OwnerOf(record.Tenant);
        id ??= record.Uuid;
        var (own, other) = TenantIds.Expect(tenant, id);
        for (var attempt = 0; attempt < SagaChanges.AttemptsMax; attempt++)
        {
            var start = string.Equals(own.Id, id, StringComparison.Ordinal) ? record : record with { Id = id };
            var begun = own.Require(_context.Keys) is { } existing
                ? MeetAsync(existing, other, start, isOfOutbox, stop)
                : TryStoreAsync(own, other, start).WaitAsync(stop);
            if (await begun.ConfigureAwait(false) is { } known)
            {
                return known;
            }

            (own, other) = await TenantIds.ReadAsync(_context.Store, tenant, id, stop).ConfigureAwait(false);
        }

        throw SagaChanges.KeepsChanging(id);
    }

    // Returns null if the existing saga has changed meanwhile.
    private async Task<Begun?> MeetAsync(
        SagaEntry existing, FoundSaga? other, SagaRecord start, bool isOfOutbox, CancellationToken stop)
    {
        var id = start.Id ?? existing.Id;
        switch (StartRules.Decide(existing.Record, start, isOfOutbox, HasInput(existing.Record, start.Input)))
        {
            case StartRules.Decision.Conflict:
                throw new SagaConflictException($"The saga \"{id}\" exists with another input.");
            case StartRules.Decision.Wait:
                throw new InvalidOperationException(
                    $"its start waits until the earlier saga \"{PlainText.Name(id)}\" is undone");
            case StartRules.Decision.Join:
                var joined = StartRules.Join(existing.Record, start.Uuid);
                return await _context.Store.TryWriteAsync(existing.AsFound, joined, stop).ConfigureAwait(false) is null
                    ? null
                    : new Begun(existing, Running: null);
            case StartRules.Decision.Replace:
                await (_context.Waits?.ReopenAsync(id, start, stop) ?? Task.CompletedTask).ConfigureAwait(false);
                return await TryStoreAsync(existing.AsFound, other, StartRules.Replace(existing.Record, start))
                    .WaitAsync(stop).ConfigureAwait(false);
            default:
                return new Begun(existing, Running: null);
        }
    }

    // This cannot be canceled, because a saga that is stored without its owner waits for the end of its claim.
    private async Task<Begun?> TryStoreAsync(FoundSaga own, FoundSaga? other, SagaRecord start)
    {
        // The time limit of the saga must not expire while its row waits in an outbox.
        var now = _context.Clock.Now;
        var record = start with
        {
            Format = Math.Max(start.Format, SagaJson.Format),
            At = now,
            Due = now,
            Restored = _context.Restored,
        };
        var decision = ClaimRules.Decide(record, now, record.Restored, _context.FindObstacle(record) is not null);
        var claimed = decision == ClaimRules.Decision.Claim ? WaitRules.Park(_context.Claim(record, now), now) : record;
        KeyOperation? condition = other is { } seen
            ? KeyOperation.Check(_context.Keys.RecordOf(seen.Id), seen.Revision)
            : null;
        if (claimed.Owner.Length > 0 && host.Running.TryReserve(claimed))
        {
            var run = await host.Running.TryClaimAsync(own, claimed, condition, CancellationToken.None)
                .ConfigureAwait(false);
            return run is var (saga, running) ? new Begun(saga, running) : null;
        }

        record = claimed.Owner.Length > 0 ? record : claimed;
        return await _context.Store.TryWriteAsync(own, record, condition, CancellationToken.None).ConfigureAwait(false)
            is { } revision
            ? new Begun(new SagaEntry(own.Id, record, revision), Running: null)
            : null;
    }

    private bool HasInput(SagaRecord existing, JsonElement input) => existing switch
    {
        { InputHash: { } hash } => string.Equals(hash, HashOf(input), StringComparison.Ordinal),
        { InputTextHash: { } hash } => string.Equals(hash, EarlierInputs.HashOf(input), StringComparison.Ordinal),
        _ => string.Equals(HashOf(existing.Input), HashOf(input), StringComparison.Ordinal)
            || string.Equals(HashOf(_context.Calls.Rewrite(existing.Input)), HashOf(input), StringComparison.Ordinal),
    };

    private string HashOf(JsonElement input) => InputValues.HashOf(_context.Calls.IdentityOf(input));

    // The saga with the ID of a start, and its owner if this start has claimed it.
    private sealed record Begun(SagaEntry Saga, Task<SagaEntry>? Running);
}
