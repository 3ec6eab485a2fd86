namespace Sampan.Model;

/// <summary>
/// 128 random bits that are written once into an empty data directory. A store that lost its disk returns with another
/// incarnation, so it is not mistaken for the former one. Zero means that none is recorded.
/// </summary>
public readonly record struct Incarnation(ulong High, ulong Low)
{
    /// <summary>The incarnation of a member whose store has not reported one yet.</summary>
    public static Incarnation Unbound => default;

    /// <summary>Whether an incarnation is recorded.</summary>
    public bool IsBound => High != 0 || Low != 0;

    /// <inheritdoc/>
    public override string ToString() => $"{High:x16}{Low:x16}";
}
