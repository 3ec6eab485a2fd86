namespace Sampan.Json;

/// <summary>What the first byte of a result says about the rest. The values are stored in snapshots.</summary>
internal enum ResultKind : byte
{
    /// <summary>The result as JSON.</summary>
    Value = 0,

    /// <summary>The command refused itself; the message of its <see cref="CommandException"/>.</summary>
    Refused = 1,

    /// <summary>The command was applied, but its result cannot be written as JSON; a message.</summary>
    Unreadable = 2,

    /// <summary>The session of the command has expired, or never existed. The command was not applied.</summary>
    UnknownSession = 3,

    /// <summary>The command was answered before, and its result is no longer stored.</summary>
    Forgotten = 4,

    /// <summary>Answer to a query for a command's result: it was not applied.</summary>
    NotApplied = 5,

    /// <summary>Answer to the opening of a session: its ID.</summary>
    Opened = 6,

    /// <summary>The group has applied another command with the caller's ID. This one was not applied.</summary>
    IdConflict = 7,

    /// <summary>The group has no room for the caller's ID. The command was not applied.</summary>
    IdsFull = 8,
}
