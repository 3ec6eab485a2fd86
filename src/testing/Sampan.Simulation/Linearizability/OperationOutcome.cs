namespace Sampan.Linearizability;

/// <summary>What is known about an operation at the end of the history.</summary>
internal enum OperationOutcome
{
    /// <summary>It was not answered. It may have taken effect at any time after its invocation, or never.</summary>
    Unknown,

    /// <summary>It was answered, so it took effect between its invocation and its return.</summary>
    Completed,

    /// <summary>
    /// It had no effect. Checkers ignore it, except to find reads of the value that it would have written.
    /// </summary>
    Failed,
}
