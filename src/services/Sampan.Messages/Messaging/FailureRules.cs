namespace Sampan.Messaging;

/// <summary>Decides what follows a failed attempt at a message.</summary>
internal static class FailureRules
{
    /// <summary>Why an attempt has failed.</summary>
    public enum Cause
    {
        /// <summary>The handler has rejected the message, or an administrator has skipped it.</summary>
        Rejected,

        /// <summary>This instance does not know the type of the message, or cannot read its value.</summary>
        Unreadable,

        /// <summary>The handler has thrown another exception, or has not returned in time.</summary>
        Thrown,

        /// <summary>The same while the tenant of the message is suspended, which can outlast all retries.</summary>
        Suspended,
    }

    /// <summary>How many of the handler's delays remain for a message.</summary>
    public enum Retries
    {
        /// <summary>The handler has stated that it rejects each message for which it throws.</summary>
        Refused,

        /// <summary>The message has waited for each delay.</summary>
        UsedUp,

        /// <summary>At least one delay remains.</summary>
        Left,
    }

    /// <summary>Where a message goes. Only <see cref="InPlace"/> holds back the later messages of its key.</summary>
    public enum Step
    {
        /// <summary>It is tried again, and stays in its partition.</summary>
        InPlace,

        /// <summary>A copy returns through the topic for retries.</summary>
        RetryTopic,

        /// <summary>A copy becomes a dead letter.</summary>
        DeadLetter,
    }

    /// <summary>Returns the next step.</summary>
    /// <param name="cause">Why the attempt has failed.</param>
    /// <param name="retries">The delays that remain.</param>
    /// <param name="isOrdered">Whether the message has a key whose order matters.</param>
    /// <param name="canCopy">Whether the message is small enough for the topic for retries.</param>
    public static Step Decide(Cause cause, Retries retries, bool isOrdered, bool canCopy)
    {
        if (cause is Cause.Rejected || (cause, retries) is (Cause.Thrown, Retries.Refused))
        {
            return Step.DeadLetter;
        }

        if (isOrdered)
        {
            return Step.InPlace;
        }

        if (cause is Cause.Unreadable || (cause, retries) is (Cause.Thrown, Retries.UsedUp))
        {
            return Step.DeadLetter;
        }

        return canCopy ? Step.RetryTopic : Step.InPlace;
    }
}
