namespace Sampan.Inbox;

/// <summary>The states that an inbox stores for a step.</summary>
internal static class InboxStates
{
    /// <summary>How many days an inbox remembers a call at least.</summary>
    public const int DaysKept = 30;

    public const string Done = "done";
    public const string Undone = "undone";
    public const string Refused = "refused";
}
