namespace Sampan.Model;

/// <summary>The kind of a log entry's payload.</summary>
public enum EntryKind : byte
{
    /// <summary>No payload: the entry with which a leader starts its term (dissertation, 6.4).</summary>
    Empty = 0,

    /// <summary>A command for the state machine. The core does not interpret it.</summary>
    Command = 1,

    /// <summary>A complete <see cref="Configuration"/>. It takes effect when the entry is appended.</summary>
    Configuration = 2,
}
