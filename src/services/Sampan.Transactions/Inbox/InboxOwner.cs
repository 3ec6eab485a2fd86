namespace Sampan.Inbox;

/// <summary>Tells apart the calls and the messages that have the same key in one inbox.</summary>
/// <param name="Kind">How the call has arrived.</param>
/// <param name="Name">The type of a message, or the service that serves any other call.</param>
/// <param name="Environment">
/// The environment in which a client has chosen the key. It is empty for a saga, whose UUID is unique everywhere. The
/// key of a message has the full names of its topic and its group, so a message has the type that its handler reads.
/// </param>
internal sealed record InboxOwner(InboxOwner.Arrival Kind, string Name, string Environment)
{
    private const string Format = "1";

    /// <summary>How a call has arrived. Records contain these numbers.</summary>
    public enum Arrival
    {
        /// <summary>A request of a saga or a client. Its key can reach several services.</summary>
        Request = 0,

        /// <summary>The saga has called its own code, in whichever service executes it.</summary>
        StepInCode = 1,

        /// <summary>A consumer group has delivered a message.</summary>
        Message = 2,
    }

    /// <summary>What the record of one owner means for the call of another.</summary>
    public enum Outcome
    {
        /// <summary>It is a record of the same call.</summary>
        Same = 0,

        /// <summary>It is the record of another call with the same key.</summary>
        Other = 1,

        /// <summary>A renamed service and a second service look alike, so the application must state which.</summary>
        Unclear = 2,
    }

    /// <summary>The name with the environment, as the settings state it.</summary>
    public string FullName => $"{Name}@{Environment}";

    /// <summary>Reads a record; null if there is none, or if it is not one of this format.</summary>
    public static InboxOwner? Parse(string? text) =>
        text?.Split(' ') is [Format, var kind and ("0" or "1" or "2"), var name, var environment]
            ? new(Enum.Parse<Arrival>(kind), Uri.UnescapeDataString(name), Uri.UnescapeDataString(environment))
            : null;

    /// <summary>Decides what a record means for a call of this owner.</summary>
    /// <param name="recorded">The owner of the record.</param>
    /// <param name="isAlias">Whether the application states that the recorded name is its own.</param>
    /// <param name="isShared">Whether it states that the recorded name is that of another service.</param>
    public Outcome Decide(InboxOwner recorded, bool isAlias, bool isShared)
    {
        var hasSameName = string.Equals(Name, recorded.Name, StringComparison.Ordinal);
        if (Kind == Arrival.Message || recorded.Kind == Arrival.Message)
        {
            return Kind == recorded.Kind && !hasSameName ? Outcome.Other : Outcome.Same;
        }

        if (Kind == Arrival.StepInCode && recorded.Kind == Arrival.StepInCode)
        {
            return Outcome.Same;
        }

        if (hasSameName && !HasOtherEnvironment(recorded))
        {
            return Outcome.Same;
        }

        if (isAlias == isShared)
        {
            return Outcome.Unclear;
        }

        return isAlias ? Outcome.Same : Outcome.Other;
    }

    /// <summary>Returns the shortest name with which the settings of this owner can state another one.</summary>
    public string NameOf(InboxOwner other) => HasOtherEnvironment(other) ? other.FullName : other.Name;

    /// <summary>Returns the text of the record.</summary>
    public string Write() => $"{Format} {Kind:D} {Uri.EscapeDataString(Name)} {Uri.EscapeDataString(Environment)}";

    private bool HasOtherEnvironment(InboxOwner other) => Environment.Length > 0 && other.Environment.Length > 0
        && !string.Equals(Environment, other.Environment, StringComparison.Ordinal);
}
