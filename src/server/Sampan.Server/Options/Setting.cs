namespace Sampan.Server.Options;

/// <summary>
/// A setting of the server: its name as a flag without the dashes, its default value and its description.
/// </summary>
internal sealed record Setting
{
    /// <summary>The name. It is etcd's name if the setting means the same.</summary>
    public required string Name { get; init; }

    /// <summary>The default value; empty if it depends on other settings.</summary>
    public required string Default { get; init; }

    /// <summary>The description in one line.</summary>
    public required string Help { get; init; }

    /// <summary>Whether it is true or false. As a flag, it takes a value only after an equals sign.</summary>
    public bool IsSwitch { get; init; }

    /// <summary>Whether it has several values, separated by commas. A file can have them as a list.</summary>
    public bool IsList { get; init; }

    /// <summary>The environment variable that sets it.</summary>
    public string Variable => Settings.Prefix + Name.Replace('-', '_').ToUpperInvariant();
}
