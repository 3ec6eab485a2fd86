namespace Sampan.Analyzers.Flow;

/// <summary>Names a variable, a temporary variable of the control flow graph, or a part of an object.</summary>
internal readonly record struct Slot(
    ISymbol? Symbol = null, CaptureId? Capture = null, string? Name = null, int? Position = null)
{
    public static Slot This => new(Name: "this");

    /// <summary>The result of a function.</summary>
    public static Slot Result => new(Name: "return");

    /// <summary>The collection that a view, such as a LINQ query, reads.</summary>
    public static Slot Viewed => new(Name: "in");

    /// <summary>The number of elements in a collection of the state.</summary>
    public static Slot Count => new(Name: "sizeof");

    /// <summary>The elements of a tuple or collection that have the type argument at a position.</summary>
    public static Slot Item(int position) => new(Position: position);

    /// <summary>A member. Only its name counts, so that an interface or an override also finds it.</summary>
    public static Slot Member(ISymbol member) => member switch
    {
        IFieldSymbol { CorrespondingTupleField: { } item } =>
            Item(int.Parse(item.Name.Substring("Item".Length), System.Globalization.CultureInfo.InvariantCulture) - 1),
        IFieldSymbol { AssociatedSymbol: { } property } => new(Name: property.Name),
        _ => new(Name: member.Name),
    };
}
