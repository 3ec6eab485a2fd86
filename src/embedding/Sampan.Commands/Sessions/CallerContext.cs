namespace Sampan.Sessions;

/// <summary>What a channel reads from the <see cref="ExecutionContext"/> in which it is called.</summary>
internal enum CallerContext
{
    /// <summary>Nothing.</summary>
    Unused = 0,

    /// <summary>The trace. A run continues that of its first command.</summary>
    Traced = 1,

    /// <summary>Anything, such as the user for whom it sends credentials. Callers must not share a run.</summary>
    Separate = 2,
}
