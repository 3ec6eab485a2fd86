namespace Sampan.Shapes;

/// <summary>
/// What one version of an application can read as one type. Other types are named by their position in the
/// <see cref="CommandShape"/>. Stores exchange its JSON, so the names of its properties must not change.
/// </summary>
internal sealed record TypeShape
{
    /// <summary>
    /// The kinds other than the name of a plain type. A converter of the application reads any value.
    /// </summary>
    public const string Any = "any", Class = "class", List = "list", Map = "map", Enum = "enum";

    /// <summary>The kind of a command that an <see cref="ICommandSerializer"/> encodes.</summary>
    public const string Serialized = "serialized";

    /// <summary>One of the kinds above, or the name of a plain type of .NET, such as <c>Int32</c>.</summary>
    public string Kind { get; set; } = Any;

    /// <summary>Whether it cannot be null.</summary>
    public bool IsValueType { get; set; }

    /// <summary>The keys of a map.</summary>
    public int Key { get; set; }

    /// <summary>The elements of a list, or the values of a map.</summary>
    public int Element { get; set; }

    /// <summary>The properties of a class that it reads, or ignores on purpose.</summary>
    public Dictionary<string, int>? Properties { get; set; }

    /// <summary>The JSON of the values that a class gives absent properties, if it is short and constant.</summary>
    public Dictionary<string, string>? Initial { get; set; }

    /// <summary>The properties that must be present.</summary>
    public string[]? Required { get; set; }

    /// <summary>Whether a class keeps the properties that it does not know.</summary>
    public bool KeepsUnknown { get; set; }

    /// <summary>The property that names a derived type.</summary>
    public string? Discriminator { get; set; }

    /// <summary>The derived types.</summary>
    public Dictionary<string, int>? Derived { get; set; }

    /// <summary>The numbers of the members of an enum, by their stored names.</summary>
    public Dictionary<string, long>? Members { get; set; }

    /// <summary>Whether an enum reads the names of its members.</summary>
    public bool ReadsNames { get; set; }

    /// <summary>Whether a value of an enum can combine members.</summary>
    public bool HasFlags { get; set; }
}
