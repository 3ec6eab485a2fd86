using System.Globalization;

namespace Sampan.Analyzers.Flow;

/// <summary>What is certain about a value, which decides some branches. The default knows nothing.</summary>
/// <param name="IsNull">Whether the value is null, if that is certain.</param>
/// <param name="Number">The value of an integer or enum, or 1 and 0 for true and false.</param>
internal readonly record struct Constant(bool? IsNull, decimal? Number)
{
    public static Constant NotNull => new(IsNull: false, Number: null);

    public bool? IsTrue => Number is null ? null : Number != 0;

    public static Constant Of(bool? truth) => truth is { } known ? new(IsNull: false, known ? 1 : 0) : default;

    public static Constant Of(Optional<object?> literal) => literal.Value switch
    {
        null => new(IsNull: true, Number: null),
        bool truth => Of(truth),
        byte or sbyte or short or ushort or int or uint or long or ulong =>
            new(IsNull: false, Convert.ToDecimal(literal.Value, CultureInfo.InvariantCulture)),
        _ => NotNull,
    };

    /// <summary>Whether two values are equal, if that is certain.</summary>
    public bool? IsEqualTo(Constant other)
    {
        if (Number is not null && other.Number is not null)
        {
            return Number == other.Number;
        }

        if (other.IsNull == true)
        {
            return IsNull;
        }

        return IsNull == true ? other.IsNull : null;
    }

    public Constant Join(Constant other) =>
        new(IsNull == other.IsNull ? IsNull : null, Number == other.Number ? Number : null);
}
