using System.ComponentModel;

namespace Sampan.Json;

/// <summary>
/// The code that Sampan's source generator has written for a command: it takes the command apart and creates it. Only
/// generated code derives from this class.
/// </summary>
/// <param name="typeName">The <see cref="Type.FullName"/> of the command, in the assembly of this attribute.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public abstract class GeneratedJsonAttribute(string typeName) : Attribute
{
    /// <summary>The <see cref="Type.FullName"/> of the command.</summary>
    public string TypeName => typeName;

    /// <summary>The properties, in the order in which the code writes and reads them.</summary>
    public abstract IReadOnlyList<string> Members { get; }

    /// <summary>The property of each parameter of the constructor. The other properties get their setter.</summary>
    public abstract IReadOnlyList<string> Parameters { get; }

    /// <summary>Passes each property of a command to the writer.</summary>
    public abstract void Write(object command, ref MemberWriter writer);

    /// <summary>Creates a command. Returns null if the JSON has other properties, or another order.</summary>
    public abstract object? Read(ref MemberReader reader);
}
