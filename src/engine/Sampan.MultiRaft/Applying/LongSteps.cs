using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Applying;

/// <summary>Finds the steps of a guarded state machine for which the other groups must not wait.</summary>
internal static class LongSteps
{
    /// <summary>Whether the next step of a queue is long. The size of a received snapshot is not known yet.</summary>
    public static bool IsNext(ApplyQueue queue, IGuardedStateMachine machine)
    {
        if (queue.IsFailed || !queue.Works.TryPeek(out var work))
        {
            return false;
        }

        if (queue.Pause.Stage != PauseStage.None)
        {
            return work.IsLong;
        }

        var isLong = work.IsLong || work.Snapshot is not null;
        var end = machine.IsLarge ? ApplySteps.StepEnd(work, out _) : 0;
        for (var i = queue.Done; i < end && !isLong; i++)
        {
            isLong = work.Entries[i] is { Kind: EntryKind.Command } entry
                && machine.Inspects(entry.Index, CommandEnvelope.CommandOf(entry.Payload).Span);
        }

        return isLong;
    }

    /// <summary>Leaves the freezing of a large state to a later, long step. Returns false for other states.</summary>
    public static bool TryDefer(ApplyQueue queue)
    {
        if (queue is not { Guarded.IsLarge: true, Refusal: null })
        {
            return false;
        }

        if (!queue.HasLongWork)
        {
            queue.HasLongWork = true;
            queue.Works.Enqueue(new ApplyWork(queue) { IsLong = true });
        }

        return true;
    }
}
