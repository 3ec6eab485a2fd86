using Sampan.Base;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Machine.Ranges;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>A region's part in writes across regions: a two-phase commit that the home decides.</summary>
/// <remarks>
/// Sessions execute each step at most once. A write takes effect in all regions or in none for these reasons:
/// <list type="number">
/// <item>A record never changes, so a decision after an abort fails.</item>
/// <item>A question that finds no record stores the abort before it is answered.</item>
/// <item>The home refuses a decision from its deadline on.</item>
/// <item>An abort is kept until then, and the home never accepts its deadline again, also not after a move.</item>
/// <item>A commit is kept until all its intents are resolved.</item>
/// <item>Resolving names the write, so a late step does not resolve the intent of another one.</item>
/// </list>
/// </remarks>
internal sealed class RegionTransactions(
    TransactionTable table,
    KeyConflicts conflicts,
    SharedAdditions additions,
    KeyWriter writer,
    RangeIntents ranges,
    RangeViews views)
{
    /// <summary>The time from a prepare to the deadline of its write.</summary>
    public const long LifeTicks = 5 * TimeSpan.TicksPerSecond;

    // Bytes that a check only reads cost less than bytes that are stored or returned.
    private const int ScansPerResult = 4;

    private static readonly RegionResult _done = new() { Status = RegionStatus.Done };
    private static readonly RegionResult _invalid = new() { Status = RegionStatus.Invalid };

    /// <summary>Executes the steps of a command. See <see cref="BatchFormat.ResultOfWrite"/>.</summary>
    public RegionResult Run(RegionState state, RegionCommandKind kind, ReadOnlyMemory<byte> body)
    {
        if (TransactionStep.TryReadAll(body, kind) is not { } steps)
        {
            return _invalid;
        }

        state.LastRow = Math.Max(state.LastRow, 1);
        state.HasPresenceSteps |= kind == RegionCommandKind.PresenceSteps;
        state.HasMessages |= RegionFormat.HasMessages(kind);
        if (RegionFormat.HasRanges(kind))
        {
            state.BeginRanges();
        }

        var results = new List<FoundKey>(steps.Length);
        for (var bytes = 0L; results.Count < steps.Length && bytes < RegionLimits.PageBytes;)
        {
            var step = steps[results.Count];
            var revision = state.Revision;
            writer.Bytes = 0;
            writer.Ranges.ScannedBytes = 0;
            results.Add(new FoundKey(default, 0, (Refuse(state, step) ?? Run(state, step)).Encode()));
            bytes += results[^1].Value.Length + writer.Bytes + (writer.Ranges.ScannedBytes / ScansPerResult);
            Invariant.Holds(MayChangeKeys(step) ? state.Revision >= revision : state.Revision == revision);
        }

        return new RegionResult { Status = RegionStatus.Done, Revision = state.Revision, Found = results };
    }

    private static bool MayChangeKeys(TransactionStep step) =>
        step.Kind is TransactionStepKind.Write or TransactionStepKind.Decide
        || step is { Kind: TransactionStepKind.Resolve, Revision: > 0 };

    // The start of a range intent can be moving during a whole merge, so the rest does not wait for its first key.
    private RegionResult? Refuse(RegionState state, TransactionStep step)
    {
        var refusal = FindRefusal(state, step);
        if (refusal?.Status == RegionStatus.NotHere && step.Kind == TransactionStepKind.Resolve)
        {
            ranges.ResolveLastPieces(state, step.Id);
        }

        return refusal;
    }

    private static RegionResult? FindRefusal(RegionState state, TransactionStep step)
    {
        // This limit rises faster than any revision, and prevents an overflow.
        if (step.Revision > RevisionRaise.RevisionMax + (ulong)state.TimeTicks)
        {
            return _invalid;
        }

        var report = state.Report;
        var isServed = step.Kind is TransactionStepKind.Write or TransactionStepKind.Prepare
            or TransactionStepKind.Resolve || step.IsOfView || report.Serves(step.Home.Span);
        for (var i = 0; step.Kind == TransactionStepKind.Resolve && i < step.Keys.Count; i++)
        {
            isServed &= report.Serves(step.Keys[i].Span);
        }

        return isServed
            ? KeyWriter.FindRefusal(report, step.Operations)
            : new RegionResult { Status = RegionStatus.NotHere, Region = report };
    }

    private RegionResult Run(RegionState state, TransactionStep step) => step.Kind switch
    {
        TransactionStepKind.Write => writer.Run(state, step.Operations) ?? RegionResult.OfRevision(state.Revision),
        TransactionStepKind.Prepare => conflicts.Admit(state, step) ?? Prepare(state, step),
        TransactionStepKind.Decide => FindAbort(state, step) ?? conflicts.Admit(state, step) ?? Decide(state, step),
        TransactionStepKind.Probe =>
            FindAbort(state, step) ?? conflicts.Admit(state, step) ?? writer.Plan(state, step.Operations, []),
        TransactionStepKind.Resolve => Resolve(state, step),
        TransactionStepKind.Ask => Ask(state, step),
        TransactionStepKind.Forget => Forget(state, step),
        _ => KeepOrRelease(state, step),
    };

    private RegionResult KeepOrRelease(RegionState state, TransactionStep step)
    {
        if (step.Kind == TransactionStepKind.RenewView)
        {
            views.Renew(step.Id, state.TimeTicks);
        }
        else
        {
            views.Release(step.Id);
        }

        return _done;
    }

    // After a failure, the keys get intents too, so that the caller finds the first operation that fails at one moment.
    private RegionResult Prepare(RegionState state, TransactionStep step)
    {
        var changes = new List<PlannedChange>(step.Operations.Length);
        var result = writer.Plan(state, step.Operations, changes);
        var deadline = Math.Max(state.TimeTicks, step.DeadlineTicks) + LifeTicks;
        foreach (var (position, change) in changes.Index())
        {
            if (change.Kind == RowKind.Range)
            {
                ranges.Add(state, step, position, deadline, change.PreviousExpiresTicks);
                continue;
            }

            var hasFailed = result.Status != RegionStatus.Done;
            var need = additions.Plan(state, step.Operations, position, hasFailed ? result.Failed : null)
                ?? new KeyNeed(hasFailed ? RowKind.Check : change.Kind);
            var kind = need.Kind;
            var earlier = table.Find(change.Key, step.Id);
            if (earlier is not null && kind == RowKind.Check)
            {
                continue;
            }

            if (earlier is not null)
            {
                table.Remove(earlier);
            }

            AssertNoConflict(change.Key, need);
            table.Add(state, new TransactionRow(kind, step.Id, change.Key)
            {
                Home = step.Home,
                StartTicks = step.StartTicks,
                DeadlineTicks = deadline,
                Value = kind == RowKind.Put ? change.Next.Value : need.Number?.Encode(),
                ExpiresTicks = kind == RowKind.Put ? change.Next.ExpiresTicks : 0,
                PreviousExpiresTicks = earlier?.PreviousExpiresTicks ?? change.PreviousExpiresTicks,
            });
        }

        return new RegionResult
        {
            Status = result.Status,
            Revision = state.Revision,
            Failed = result.Failed,
            Found = result.Found,
            DeadlineTicks = deadline,
            Bytes = (int)writer.Bytes,
        };
    }

    private void AssertNoConflict(ReadOnlyMemory<byte> key, in KeyNeed need) =>
        Invariant.Holds(table.FindIntent(key) is not { } other || need.CanAccompany(other.Need));

    private RegionResult? FindAbort(RegionState state, TransactionStep step)
    {
        var timeTicks = Math.Max(state.TimeTicks, state.FenceTicks);
        return table.FindRecord(step.Id) is not null || step.DeadlineTicks <= timeTicks
            ? new RegionResult { Status = RegionStatus.Aborted, DeadlineTicks = timeTicks }
            : null;
    }

    // All keys of the write get one revision, which is above the previous one of each.
    private RegionResult Decide(RegionState state, TransactionStep step)
    {
        Invariant.Holds(table.FindRecord(step.Id) is null);
        Invariant.Holds(step.DeadlineTicks > Math.Max(state.TimeTicks, state.FenceTicks));
        for (var i = 0; i < step.Operations.Length; i++)
        {
            if (!step.Operations[i].ReadsRange && table.FindIntent(step.Operations[i].Key) is not null)
            {
                AssertNoConflict(step.Operations[i].Key, additions.FindNeed(state, step.Operations, i));
            }
        }

        var revision = Math.Max(state.Revision, step.Revision) + RegionOutbox.CountRevisions(step.Operations);
        var result = writer.Execute(state, step.Operations, revision, step.Bytes) ?? RegionResult.OfRevision(revision);
        Invariant.Holds(result.Status == RegionStatus.Done ? state.Revision == revision : state.Revision < revision);
        if (result.Status == RegionStatus.Done && step.Keys.Count > 0)
        {
            table.Add(state, new(RowKind.Committed, step.Id, step.Home) { Revision = revision, Keys = step.Keys });
        }

        return result;
    }

    private RegionResult Resolve(RegionState state, TransactionStep step)
    {
        for (var i = 0; i < step.Keys.Count; i++)
        {
            if (table.Find(step.Keys[i], step.Id) is { } intent)
            {
                table.Remove(intent);
                if (intent.IsChange && step.Revision > 0)
                {
                    AssertNoConflict(intent.Key, intent.Need);
                    Apply(state, intent, step.Revision);
                }
            }
        }

        return ranges.Resolve(state, step.Id) is [_, ..] following
            ? new RegionResult { Status = RegionStatus.Done, Found = following }
            : _done;
    }

    private void Apply(RegionState state, TransactionRow intent, ulong revision)
    {
        if (intent.Kind == RowKind.Add)
        {
            additions.Apply(state, intent, revision);
        }
        else
        {
            writer.Apply(state, intent, revision);
        }
    }

    private RegionResult Ask(RegionState state, TransactionStep step)
    {
        var record = table.FindRecord(step.Id);
        if (record is null)
        {
            table.Add(state, new(RowKind.Aborted, step.Id, step.Home) { DeadlineTicks = step.DeadlineTicks });
        }

        Invariant.Holds(table.FindRecord(step.Id) is { Kind: RowKind.Aborted, Revision: 0 }
            or { Kind: RowKind.Committed, Revision: > 0 });
        return new RegionResult { Status = RegionStatus.Done, Revision = record?.Revision ?? 0 };
    }

    // The record of a commit has no deadline.
    private RegionResult Forget(RegionState state, TransactionStep step)
    {
        if (table.FindRecord(step.Id) is { } record && record.DeadlineTicks <= state.TimeTicks)
        {
            table.Remove(record);
            state.FenceTicks = Math.Max(state.FenceTicks, record.DeadlineTicks);
        }

        return _done;
    }
}
