namespace Sampan.Analyzers.Flow;

/// <summary>A variable, member or element that code reads or assigns.</summary>
/// <param name="Reference">The expression that names it.</param>
/// <param name="Owner">The object that has the member or element.</param>
/// <param name="Indexes">The arguments of an indexer or array.</param>
internal readonly record struct Place(IOperation Reference, Value Owner, ImmutableArray<Value> Indexes)
{
    /// <summary>The expression of the owner.</summary>
    public IOperation? Instance => Reference switch
    {
        IMemberReferenceOperation member => member.Instance,
        IArrayElementReferenceOperation element => element.ArrayReference,
        IImplicitIndexerReferenceOperation element => element.Instance,
        _ => null,
    };

    /// <summary>Whether assigning a member writes to the state, and not to the copy of a struct.</summary>
    public bool IsInState => Instance?.Type is { IsValueType: true } ? Owner.IsStateVariable : Owner.IsOfState;
}
