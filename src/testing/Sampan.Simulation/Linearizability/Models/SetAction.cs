namespace Sampan.Linearizability.Models;

/// <summary>An operation on a set.</summary>
internal enum SetAction
{
    /// <summary>Reads all its elements.</summary>
    Read,

    /// <summary>Adds an element.</summary>
    Add,

    /// <summary>Removes an element.</summary>
    Remove,
}
