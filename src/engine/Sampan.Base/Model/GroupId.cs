namespace Sampan.Model;

/// <summary>Identifies a Raft group; 0 means none.</summary>
public readonly record struct GroupId(ulong Value) : IComparable<GroupId>
{
    /// <inheritdoc/>
    public int CompareTo(GroupId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
