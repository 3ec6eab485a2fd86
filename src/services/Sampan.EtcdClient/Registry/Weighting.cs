namespace Sampan.Registry;

/// <summary>The value of a key with which an administrator sets the weight of an instance or a version.</summary>
internal sealed record Weighting
{
    /// <summary>The weight of an instance without another one.</summary>
    public const int Default = 100;

    /// <summary>The largest weight.</summary>
    public const int Max = 10_000;

    /// <summary>How many requests an instance gets, compared with the others. With 0, it gets none.</summary>
    public required int Weight { get; init; }

    /// <summary>The administrator.</summary>
    public string? Author { get; init; }

    /// <summary>When it was set, by the clock of the administrator's computer.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>Returns what is wrong with a stored weight, or null.</summary>
    public static string? ProblemOf(int weight) => weight is >= 0 and <= Max ? null : $"its weight is not 0 to {Max}";
}
