namespace Sampan.Linearizability.Models;

/// <summary>An operation on a register.</summary>
internal enum RegisterAction
{
    /// <summary>Reads its value.</summary>
    Read,

    /// <summary>Sets its value.</summary>
    Write,

    /// <summary>Sets its value if it has the expected one.</summary>
    CompareAndSwap,
}
