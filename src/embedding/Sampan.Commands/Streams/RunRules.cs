using Sampan.MultiRaft.Abstractions;

namespace Sampan.Streams;

/// <summary>Decides what follows the failure of a run.</summary>
internal static class RunRules
{
    /// <summary>Returns the step for the commands that the failure does not name.</summary>
    /// <param name="thrown">The failure.</param>
    /// <param name="kind">The kind of the run.</param>
    /// <param name="hasSeveral">Whether the run has more than one command.</param>
    /// <param name="namesCommands">Whether certain commands have caused the failure.</param>
    public static RunStep After(Exception thrown, RunKind kind, bool hasSeveral, bool namesCommands)
    {
        if (thrown is not RaftException failure)
        {
            // It cannot be copied, and callers must not share it, because each throw adds to its stack trace.
            return hasSeveral ? RunStep.RetrySingly : RunStep.Fail;
        }

        var isUnknown = failure.Outcome == RequestOutcome.Unknown;
        if (kind == RunKind.OfTerm && isUnknown)
        {
            return RunStep.FindResults;
        }

        if (namesCommands || (kind == RunKind.Following && failure.Code == RaftErrorCode.LeaderChanged))
        {
            return RunStep.RetryAtOnce;
        }

        if (failure.IsFinal)
        {
            return RunStep.Fail;
        }

        switch (failure.Code)
        {
            case RaftErrorCode.Busy or RaftErrorCode.Transferring or RaftErrorCode.ChangeInProgress:
                return RunStep.Retry;
            case RaftErrorCode.TooLarge when hasSeveral:
                return RunStep.RetrySingly;
            case RaftErrorCode.Unavailable or RaftErrorCode.NoLeader or RaftErrorCode.LeaderChanged
                or RaftErrorCode.UnknownGroup or RaftErrorCode.TimedOut or RaftErrorCode.ConnectionLost
                or RaftErrorCode.CoveredBySnapshot:
                // A later leader would refuse the commands of a term.
                return kind == RunKind.OfTerm ? RunStep.Fail : RunStep.Retry;
            default:
                return RunStep.Fail;
        }
    }
}
