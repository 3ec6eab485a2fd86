namespace Sampan.Model;

/// <summary>A configuration and the index of its log entry; 0 if it is from the bootstrap marker.</summary>
public readonly record struct ConfigurationEntry(ulong Index, Configuration Configuration)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Configuration} at {Index}";
}
