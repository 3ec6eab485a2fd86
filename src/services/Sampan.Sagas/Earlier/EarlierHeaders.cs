namespace Sampan.Earlier;

/// <summary>The headers that only services of version 0.4 answer with, if they call their inbox themselves.</summary>
internal static class EarlierHeaders
{
    /// <summary>
    /// The saga sends this header to say that it repeats a call after a conflict, and a response with status 409 has it
    /// to ask for that. Without it, the service would retry with the scoped services of the failed attempt.
    /// </summary>
    public const string Conflict = "sampan-conflict";

    /// <summary>The value of <see cref="Conflict"/>.</summary>
    public const string Repeat = "repeat";

    /// <summary>How often a call is sent while its responses ask for that.</summary>
    public const int AttemptsMax = 30;

    /// <summary>Marks a response that began before the inbox had answered.</summary>
    public const string Early = "sampan-early";

    /// <summary>Marks a refusal after a failed commit, which can have succeeded.</summary>
    public const string Undo = "sampan-undo";
}
