namespace Sampan.Linearizability.Search;

/// <summary>An operation that the search placed, with the information to undo it.</summary>
/// <param name="Operation">
/// The index of a required operation, or the bitwise complement of the class of an optional one.
/// </param>
/// <param name="State">The state before it.</param>
/// <param name="IsForced">
/// Whether it was placed because it is possible and changes nothing, so that there is no alternative to it.
/// </param>
internal readonly record struct Move(int Operation, int State, bool IsForced)
{
    /// <summary>Whether the operation was not answered.</summary>
    public bool IsOptional => Operation < 0;

    /// <summary>The class of an optional operation.</summary>
    public int Class => ~Operation;
}
