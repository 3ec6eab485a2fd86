using System.Runtime.ExceptionServices;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>How an attempt has ended.</summary>
/// <param name="End">The kind of its end.</param>
/// <param name="Answer">The answer of the code or the inbox. After an error, it only describes that error.</param>
/// <param name="Failure">The exception; null if there was none.</param>
internal sealed record AttemptResult(AttemptPlan.End End, SagaAnswer Answer, Exception? Failure = null)
{
    /// <summary>Throws the exception with its first stack trace. It returns one only if the code has refused.</summary>
    public Exception Rethrow()
    {
        if (Failure is not null)
        {
            ExceptionDispatchInfo.Throw(Failure);
        }

        return new SagaRefusedException(Answer.Reason);
    }
}
