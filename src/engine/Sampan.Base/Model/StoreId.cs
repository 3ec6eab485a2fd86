namespace Sampan.Model;

/// <summary>Identifies a store: a process with its data directory. 0 means none.</summary>
public readonly record struct StoreId(ulong Value) : IComparable<StoreId>
{
    /// <inheritdoc/>
    public int CompareTo(StoreId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value <= uint.MaxValue
        ? Value.ToString(System.Globalization.CultureInfo.InvariantCulture)
        // Hexadecimal, because etcd's clients show member IDs in this form.
        : Value.ToString("x", System.Globalization.CultureInfo.InvariantCulture);
}
