namespace Sampan.Etcd.Runtime.Maintenance;

/// <summary>How much history is kept by automatic compactions.</summary>
internal sealed record HistoryRetention
{
    /// <summary>Changes that are at least this old are removed; null: their age does not matter.</summary>
    public TimeSpan? Age { get; init; }

    /// <summary>The number of newest revisions that are kept; null: their number does not matter.</summary>
    public long? Revisions { get; init; }

    /// <summary>Throws <see cref="ArgumentException"/> for a value that is out of its bounds.</summary>
    public void Validate()
    {
        Require(Age is null || Age > TimeSpan.Zero, nameof(Age), $"{Age}", "above 0");
        Require(Revisions is null or > 0, nameof(Revisions), $"{Revisions}", "above 0");
        Require(
            Age is null != Revisions is null,
            nameof(Age),
            $"{Age}",
            $"given where {nameof(Revisions)} is not, and only there");
    }

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is '{value}'; it must be {allowed}.", setting);
        }
    }
}
