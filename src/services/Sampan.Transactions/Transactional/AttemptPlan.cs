using Sampan.Base;
using Sampan.Inbox;

namespace Sampan.Transactional;

/// <summary>Decides what follows an attempt of transactional code in a SQL database.</summary>
internal static class AttemptPlan
{
    /// <summary>
    /// How often a call is attempted while it saves outdated versions. The other writer has committed, so waiting does
    /// not help, and a version that a client has sent fails every time.
    /// </summary>
    public const int StaleAttemptsMax = 30;

    /// <summary>The error of a transaction that begins inside another one.</summary>
    public const string Nested = "A transaction is already running, and a second one would commit even if the first "
        + "one rolls back. Inject the class, and call it directly.";

    /// <summary>
    /// How long a call is retried after its first conflict. PostgreSQL refuses each retry until the other commit is
    /// visible, which can wait for a standby.
    /// </summary>
    public static readonly TimeSpan ConflictTime = TimeSpan.FromSeconds(30);

    // Most conflicts end with the commit that has caused them.
    private const int ImmediateRetries = 2;
    private const int PauseMsMax = 256;

    /// <summary>What the code is called for.</summary>
    public enum Kind
    {
        /// <summary>A request or a job, whose caller gets each exception.</summary>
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

        /// <summary>The code has returned a refusal, or has thrown a <see cref="IRefusal"/>.</summary>
        Refused = 1,

        /// <summary>The database has aborted the transaction because of another one.</summary>
        Conflict = 2,

        /// <summary>The code or the database has thrown another exception before the commit could succeed.</summary>
        Failed = 3,

        /// <summary>The commit has thrown, but the database may have executed it.</summary>
        InDoubt = 4,

        /// <summary>The code has saved a version of a row that another transaction has replaced.</summary>
        Stale = 5,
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
        /// Throw an exception that no retry policy repeats, because an inbox may not stop the duplicate.
        /// </summary>
        ThrowInDoubt = 4,

        /// <summary>Wait for <see cref="LongestPause"/> at most, and then run the code again in a new scope.</summary>
        PauseAndRetry = 5,
    }

    /// <summary>Returns the kind of a call; null stands for a request.</summary>
    public static Kind KindOf(InboxCall? call)
    {
        return call?.Kind switch
        {
            null or InboxCall.Kinds.Request => Kind.Request,
            InboxCall.Kinds.Step => Kind.RefusableStep,
            _ => Kind.Retried,
        };
    }

    /// <summary>Returns the limit of the random pause after a number of conflicts.</summary>
    public static TimeSpan LongestPause(int conflicts) => conflicts <= ImmediateRetries
        ? TimeSpan.Zero
        : Backoff.Delay(
            TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(PauseMsMax), conflicts - ImmediateRetries);

    /// <summary>Returns what follows an attempt.</summary>
    /// <param name="kind">What the code is called for.</param>
    /// <param name="end">How the attempt has ended.</param>
    /// <param name="retries">How many retries have preceded it.</param>
    /// <param name="retrying">How long ago the first attempt has ended.</param>
    public static Next After(Kind kind, End end, int retries, TimeSpan retrying) => (end, kind) switch
    {
        (End.Committed, _) => Next.Answer,
        (End.Refused, Kind.Request) => Next.Throw,
        (End.Refused, Kind.RefusableStep) => Next.StoreRefusal,
        (End.Refused, Kind.Retried) => Next.Answer,
        (End.Conflict, _) when retrying < ConflictTime => Next.PauseAndRetry,
        (End.Stale, _) when retries + 1 < StaleAttemptsMax => Next.Retry,
        (End.InDoubt, Kind.Request) => Next.ThrowInDoubt,
        _ => Next.Throw,
    };
}
