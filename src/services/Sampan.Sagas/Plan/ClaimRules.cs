using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Decides whether an instance may run a saga. A start and every continuation pass through here.</summary>
internal static class ClaimRules
{
    /// <summary>What an instance does with a saga.</summary>
    public enum Decision
    {
        /// <summary>Nothing: the saga has finished, or is not due.</summary>
        Ignore = 0,

        /// <summary>The record is from a backup, so it waits for an operator.</summary>
        Pause = 1,

        /// <summary>This version cannot run the saga, so it leaves it to another one.</summary>
        Leave = 2,

        /// <summary>The instance runs the saga.</summary>
        Claim = 3,
    }

    /// <summary>Decides.</summary>
    /// <param name="record">The saga.</param>
    /// <param name="now">The time of the cluster.</param>
    /// <param name="restored">The last restore of the cluster, which was read after the record.</param>
    /// <param name="hasObstacle">Whether this version lacks a step, or would lose a value.</param>
    public static Decision Decide(SagaRecord record, DateTimeOffset now, string? restored, bool hasObstacle)
    {
        if (record.HasEnded || record.Due is not { } due || due > now)
        {
            return Decision.Ignore;
        }

        if (IsOfBackup(record, restored) || record is { Paused: true, Request: null })
        {
            return Decision.Pause;
        }

        return hasObstacle ? Decision.Leave : Decision.Claim;
    }

    /// <summary>Whether a saga is unfinished, and does not know the last restore.</summary>
    public static bool IsOfBackup(SagaRecord record, string? restored) =>
        !record.HasEnded && !string.Equals(record.Restored, restored, StringComparison.Ordinal);

    /// <summary>
    /// Returns the record with a claim. The owner of an expired claim may have made the current call.
    /// </summary>
    public static SagaRecord Claim(SagaRecord record, string owner, DateTimeOffset until) => record with
    {
        Format = SagaJson.Format,
        Owner = owner,
        Due = until,
        Obstacle = null,
        MayHaveRun = record.MayHaveRun || record.Owner.Length > 0,
    };

    /// <summary>Returns the record of a backup, which is due only for the request of an operator.</summary>
    public static SagaRecord Pause(SagaRecord record, string? restored) => record with
    {
        Owner = string.Empty,
        Due = record.Request is null ? null : ChangeRules.AtOnce,
        Restored = restored,
        Paused = true,
        Error = SagaAlarms.RestoredText,
        Obstacle = null,
        MayHaveRun = true,
    };
}
