namespace Sampan;

/// <summary>
/// States the name under which messages of this type are stored and find their handlers. Without it, the name is that
/// of the class, without its namespace. Use it to rename a class, or to tell two classes with one name apart.
/// </summary>
/// <param name="name">The name: 1 to 200 characters, without spaces.</param>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Interface | AttributeTargets.Enum,
    Inherited = false)]
public sealed class MessageTypeAttribute(string name) : Attribute
{
    /// <summary>The stored name.</summary>
    public string Name => name;
}
