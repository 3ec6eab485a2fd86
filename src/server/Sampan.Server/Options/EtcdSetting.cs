namespace Sampan.Server.Options;

/// <summary>A setting of etcd whose feature this server does not have.</summary>
internal sealed record EtcdSetting
{
    // The values that etcd reads as false, in flags and variables (Go's ParseBool) and in YAML.
    private static readonly string[] _no = ["false", "f", "0", "no", "off"];

    /// <summary>The name of etcd's flag, without the dashes.</summary>
    public required string Name { get; init; }

    /// <summary>Whether the flag is boolean. Such a flag takes a value only after an equals sign.</summary>
    public bool IsSwitch { get; init; }

    /// <summary>A value that does not request the feature, besides the empty one.</summary>
    public string Default { get; init; } = string.Empty;

    /// <summary>
    /// Why the server does not start with any other value, and what to do. Null if it starts without the feature.
    /// </summary>
    public string? Refusal { get; init; }

    /// <summary>What an operator must know about the missing feature; null if there is nothing to know.</summary>
    public string? Note { get; init; }

    /// <summary>The note applies only to values that contain this text.</summary>
    internal string NoteSubject { get; init; } = string.Empty;

    /// <summary>Whether the value is secret and must not appear in messages.</summary>
    internal bool IsSecret { get; init; }

    /// <summary>Whether a value requests the feature that this server does not have.</summary>
    internal bool IsAskedBy(string value) => value.Length > 0
        && !string.Equals(value, Default, StringComparison.OrdinalIgnoreCase)
        && !(Refusal is not null && IsSwitch && _no.Contains(value, StringComparer.OrdinalIgnoreCase));
}
