using System.Globalization;

namespace Sampan.Durability;

/// <summary>Identifies the directory of a checkpoint. That of a backup has the index 0.</summary>
internal readonly record struct CheckpointId(ulong Index, ulong Token)
{
    /// <summary>Reads the name of a directory; null for other names.</summary>
    public static CheckpointId? TryParse(string name) => name.Split('-') is [var first, { Length: 16 } second]
        && ulong.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
        && ulong.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var token)
            ? new CheckpointId(index, token)
            : null;

    /// <summary>Returns the name of the directory.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Index}-{Token:x16}");
}
