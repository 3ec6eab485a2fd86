using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Sampan.Quotas;

/// <summary>The keys of a quota.</summary>
internal sealed class QuotaKeys(string root, string quota)
{
    private const int HashBytes = 16;

    /// <summary>The beginning of all its keys.</summary>
    public string Prefix { get; } = $"{PrefixOfAll(root)}{quota}/";

    /// <summary>The permits of the quota itself.</summary>
    public string Counts { get; } = $"{PrefixOfAll(root)}{quota}/counts";

    /// <summary>The beginning of the keys with the permits of partitions.</summary>
    public string Partitions { get; } = $"{PrefixOfAll(root)}{quota}/partitions/";

    /// <summary>The <see cref="OverflowMarker"/>.</summary>
    public string Overflow { get; } = $"{PrefixOfAll(root)}{quota}/partitions/overflow";

    /// <summary>The beginning of the numbered records that keep places from version 0.4.</summary>
    public string Reservations { get; } = $"{PrefixOfAll(root)}{quota}/partitions/reserved-";

    /// <summary>The beginning of the numbered keys by which version 0.4 limits the number of partitions.</summary>
    public string Places { get; } = $"{PrefixOfAll(root)}{quota}/places/";

    /// <summary>The beginning of the numbered keys that <see cref="Earlier.SlotRecord"/> reads.</summary>
    public string Slots { get; } = $"{PrefixOfAll(root)}{quota}/slots/";

    /// <summary>The beginning of the keys with the rule of each application.</summary>
    public string Rules { get; } = $"{PrefixOfAll(root)}{quota}/rules/";

    /// <summary>Returns the beginning of the keys of all quotas.</summary>
    public static string PrefixOfAll(string root) => $"{root}/quotas/";

    /// <summary>Returns the key with a number.</summary>
    public static string Numbered(string prefix, int number) =>
        string.Create(CultureInfo.InvariantCulture, $"{prefix}{number}");

    /// <summary>Returns the number of a key; null if it is not a numbered key with this prefix.</summary>
    public static int? NumberOf(string prefix, string key) =>
        key.StartsWith(prefix, StringComparison.Ordinal)
        && int.TryParse(key.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && string.Equals(key, Numbered(prefix, number), StringComparison.Ordinal)
            ? number
            : null;

    /// <summary>Whether a key has the permits of a partition.</summary>
    public bool IsPartition(string key) =>
        key.Length == Partitions.Length + (2 * HashBytes) && key.StartsWith(Partitions, StringComparison.Ordinal);

    /// <summary>Returns the key of a partition. The empty name is the quota itself.</summary>
    public string Of(string partition) => partition.Length == 0 ? Counts : Partitions + HashOf(partition);

    /// <summary>Returns the key of a partition in the key-value store.</summary>
    public string Of(string partition, OverflowMarker marker) => PrefixOf(marker) + HashOf(partition);

    /// <summary>Returns the beginning of the keys in the key-value store.</summary>
    public string PrefixOf(OverflowMarker marker) => $"{Prefix}{marker.Generation}/";

    private static string HashOf(string partition) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(partition)), 0, HashBytes);
}
