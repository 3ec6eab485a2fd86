namespace Sampan.Model;

/// <summary>
/// Identifies a member of a group on one store. It is never reused after the replica was removed. 0 means none.
/// </summary>
public readonly record struct ReplicaId(ulong Value) : IComparable<ReplicaId>
{
    /// <summary>No replica: an unknown leader or no vote.</summary>
    public static ReplicaId None => default;

    /// <inheritdoc/>
    public int CompareTo(ReplicaId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value <= uint.MaxValue
        ? Value.ToString(System.Globalization.CultureInfo.InvariantCulture)
        // Hexadecimal, because etcd's clients show member IDs in this form.
        : Value.ToString("x", System.Globalization.CultureInfo.InvariantCulture);
}
