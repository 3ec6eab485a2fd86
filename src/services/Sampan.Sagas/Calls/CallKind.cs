namespace Sampan.Calls;

/// <summary>What a call asks for. Each name is the beginning of the method that serves the call.</summary>
internal enum CallKind
{
    /// <summary>A step, a message, or the request of a client.</summary>
    Run = 0,

    /// <summary>The undo of a step.</summary>
    Undo = 1,

    /// <summary>The confirmation of a reservation.</summary>
    Confirm = 2,
}
