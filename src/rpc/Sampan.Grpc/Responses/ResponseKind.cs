namespace Sampan.Grpc.Responses;

/// <summary>What a reservation is for. This decides which bytes it can use, and whether it can be refused.</summary>
internal enum ResponseKind
{
    /// <summary>The answer of a read.</summary>
    Read,

    /// <summary>Messages of a stream, which are never refused.</summary>
    Events,

    /// <summary>The result of a write that has not been proposed.</summary>
    Write,

    /// <summary>The result of a write that was applied, which is never refused.</summary>
    AppliedWrite,
}
