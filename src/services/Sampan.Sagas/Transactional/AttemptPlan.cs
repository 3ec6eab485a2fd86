namespace Sampan.Transactional;

/// <summary>Decides what follows an attempt of transactional code in a SQL database.</summary>
internal static class AttemptPlan
{
    /// <summary>
    /// How often a call is attempted while it has conflicts. Instances that compete for one row win about equally
    /// often, so three of them lose this many attempts in a row once in 200,000 calls.
    /// </summary>
    public const int AttemptsMax = 30;

    /// <summary>The error of a transaction that begins inside another one.</summary>
    public const string Nested = "A transaction is already running, and a second one would commit even if the first "
        + "one rolls back. Inject the class, and call it directly.";

    /// <summary>What the code is called for.</summary>
    public enum Kind
    {
        /// <summary>A request or a job, which the inbox does not record.</summary>
        Request = 0,

        /// <summary>A step whose refusal makes the saga undo its earlier steps.</summary>
        RefusableStep = 1,

        /// <summary>A handler, an undo or a step that must succeed. A later call may succeed after a refusal.</summary>
        Retried = 2,
    }

    /// <summary>How an attempt has ended. All but <see cref="Committed"/> have rolled back.</summary>
    public enum End
    {
        /// <summary>The transaction has committed.</summary>
        Committed = 0,

        /// <summary>The code has returned a refusal, or has thrown a <see cref="SagaRefusedException"/>.</summary>
        Refused = 1,

        /// <summary>The database has aborted the transaction because of another one.</summary>
        Conflict = 2,

        /// <summary>The code or the database has thrown another exception before the commit could succeed.</summary>
        Failed = 3,

        /// <summary>The commit has thrown, but the database may have executed it.</summary>
        InDoubt = 4,
    }

    /// <summary>What the loop does next.</summary>
    public enum Next
    {
        /// <summary>Return the answer of the code.</summary>
        Answer = 0,

        /// <summary>Record the refusal in another transaction, so that a late duplicate cannot take effect.</summary>
        StoreRefusal = 1,

        /// <summary>Run the code again in a new scope.</summary>
        Retry = 2,

        /// <summary>Pass the exception on. The caller may retry.</summary>
        Throw = 3,

        /// <summary>
        /// Throw an exception that no retry policy repeats, because no inbox would stop the duplicate.
        /// </summary>
        ThrowInDoubt = 4,
    }

    /// <summary>Returns the kind of a call; null stands for a request.</summary>
    public static Kind KindOf(SagaCall? call)
    {
        if (call is null)
        {
            return Kind.Request;
        }

        return call.IsUndo || call.IsFinal ? Kind.Retried : Kind.RefusableStep;
    }

    /// <summary>Returns what follows an attempt.</summary>
    /// <param name="kind">What the code is called for.</param>
    /// <param name="end">How the attempt has ended.</param>
    /// <param name="isLast">Whether the call has used all its attempts.</param>
    public static Next After(Kind kind, End end, bool isLast) => (end, kind) switch
    {
        (End.Committed, _) => Next.Answer,
        (End.Refused, Kind.Request) => Next.Throw,
        (End.Refused, Kind.RefusableStep) => Next.StoreRefusal,
        (End.Refused, Kind.Retried) => Next.Answer,
        (End.Conflict, _) => isLast ? Next.Throw : Next.Retry,
        (End.InDoubt, Kind.Request) => Next.ThrowInDoubt,
        _ => Next.Throw,
    };
}
