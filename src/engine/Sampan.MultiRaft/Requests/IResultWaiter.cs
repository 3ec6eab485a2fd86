using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Requests;

/// <summary>Takes the outcome of one committed entry from the worker that applies it.</summary>
internal interface IResultWaiter
{
    /// <summary>The command was applied.</summary>
    void Settle(ApplyResult result, ICompletionQueue completions);

    /// <summary>This store has no result of the command.</summary>
    void Fail(
        RaftErrorCode code,
        RequestOutcome outcome,
        string message,
        ICompletionQueue completions,
        Exception? cause = null);
}
