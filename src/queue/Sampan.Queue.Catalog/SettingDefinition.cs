using System.Globalization;

namespace Sampan.Queue.Catalog;

/// <summary>A setting that topics can have, with the values that Sampan accepts.</summary>
/// <param name="Name">Kafka's name.</param>
/// <param name="Kind">The type.</param>
/// <param name="Default">The value of a topic that does not set it.</param>
/// <param name="Words">The accepted words, separated by ", "; empty for a number, or to accept any.</param>
/// <param name="Min">The lowest accepted number.</param>
/// <param name="Max">The highest accepted number.</param>
internal sealed record SettingDefinition(
    string Name, SettingKind Kind, string Default, string Words = "", long Min = 0, long Max = long.MaxValue)
{
    private const int ValueLengthMax = 64;
    private const int FreeTextLengthMax = 4096;

    /// <summary>Whether a list can have no words.</summary>
    public bool MayBeEmpty { get; init; }

    /// <summary>Whether a refusal repeats the value. The stored refusals of format 1 do not.</summary>
    public bool QuotesValue { get; init; }

    private bool IsFreeText => Kind is SettingKind.List or SettingKind.Word && Words.Length == 0;

    /// <summary>Splits the value of a list into its words.</summary>
    public static string[] Split(string list) =>
        list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns why the setting cannot have this value, or null if it can.</summary>
    public string? FindProblem(string value) => Accepts(value) ? null
        : QuotesValue && IsPrintable(value, ValueLengthMax) ? $"{DescribeValues()} (it is '{value}')"
        : DescribeValues();

    private static bool IsPrintable(string value, int lengthMax) =>
        value.Length <= lengthMax && !value.AsSpan().ContainsAnyExceptInRange(' ', '~');

    private string DescribeValues() => Kind switch
    {
        _ when IsFreeText => $"{Name} must have at most {FreeTextLengthMax} printable ASCII characters",
        SettingKind.Fraction => $"{Name} must be a number from 0 to 1",
        SettingKind.List => $"{Name} must be a list of: {Words}",
        SettingKind.Boolean or SettingKind.Word => $"{Name} must be one of: {Words}",
        _ when Min == Max => $"Sampan does not enforce {Name}, so it must be {Default}",
        _ => string.Create(CultureInfo.InvariantCulture, $"{Name} must be a whole number from {Min} to {Max}"),
    };

    private bool Accepts(string value) => Kind switch
    {
        _ when IsFreeText => IsPrintable(value, FreeTextLengthMax),
        _ when value.Length > ValueLengthMax => false,
        SettingKind.Fraction => double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var part)
            && part is >= 0 and <= 1,
        SettingKind.List => Split(value) is { Length: > 0 } words ? words.All(Split(Words).Contains) : MayBeEmpty,
        SettingKind.Boolean => Split(Words).Contains(value, StringComparer.OrdinalIgnoreCase),
        SettingKind.Word => Split(Words).Contains(value, StringComparer.Ordinal),
        _ => long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= Min && number <= Max,
    };
}
