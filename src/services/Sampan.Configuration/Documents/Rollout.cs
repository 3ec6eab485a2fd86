using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;

namespace Sampan.Documents;

/// <summary>A release that only some instances use.</summary>
internal sealed record Rollout
{
    private const int Parts = 10_000;

    /// <summary>Creates a rollout to all instances.</summary>
    public Rollout() => Percent = 100;

    /// <summary>Creates a rollout to some instances. A stored rollout without a percentage reaches none.</summary>
    [JsonConstructor]
    public Rollout(int percent) => Percent = percent;

    /// <summary>The release.</summary>
    public int Release { get; init; }

    /// <summary>The share of the instances, in percent.</summary>
    public int Percent { get; init; }

    /// <summary>The labels that an instance must have.</summary>
    public SortedDictionary<string, string> Labels { get; init => field = value ?? new(StringComparer.Ordinal); } =
        new(StringComparer.Ordinal);

    /// <summary>
    /// Whether an instance belongs to the rollout. Its hash does not depend on the percentage, so a higher percentage
    /// only adds instances. It depends on the release, so that not always the same instances are first.
    /// </summary>
    public bool Contains(string instance, IReadOnlyDictionary<string, string> labels)
    {
        if (Labels.Any(label =>
            !string.Equals(labels.GetValueOrDefault(label.Key), label.Value, StringComparison.Ordinal)))
        {
            return false;
        }

        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{Release}/{instance}"));
        return BinaryPrimitives.ReadUInt32LittleEndian(hash) % Parts < Percent * (Parts / 100);
    }

    /// <inheritdoc/>
    public override string ToString() => string.Join(
        ", ", Labels.Select(label => $"{label.Key}={label.Value}").Append($"{Percent} %").Where(IsCondition));

    private bool IsCondition(string text) => Percent < 100 || Labels.Count == 0 || !text.EndsWith('%');
}
