using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;
using Sampan.Base;
using Sampan.Placement;

namespace Sampan.Cli.Commands;

/// <summary>Creates options for integers. For a wrong value, the error names the allowed range.</summary>
internal static class Numbers
{
    /// <summary>Creates an option. Without a range, the code that uses the number must check it.</summary>
    public static Option<T> Option<T>(string name, string description, T value, (T First, T Last)? bounds = null)
        where T : struct, IBinaryInteger<T> => new(name)
        {
            Description = description,
            HelpName = "number",
            DefaultValueFactory = _ => value,
            CustomParser = parsed => Parse(parsed, name, bounds),
        };

    /// <summary>Creates an option for a number of bytes, which can have a unit.</summary>
    public static Option<int> Size(string name, string description, int value, (int First, int Last)? bounds = null)
    {
        var (option, (first, last)) = (Option(name, description, value), bounds ?? (0, int.MaxValue));
        option.HelpName = "size";
        option.CustomParser = parsed =>
            Quantities.ParseBytes(parsed.Tokens[^1].Value) is { } bytes && bytes >= first && bytes <= last
                ? (int)bytes
                : Parse(parsed, name, bounds);
        return option;
    }

    /// <summary>Parses the IDs of groups, and the names that <c>sampan recover</c> prints.</summary>
    public static ulong[] ParseGroups(ArgumentResult parsed) =>
    [
        .. parsed.Tokens.Select(token =>
        {
            if (ulong.TryParse(token.Value, CultureInfo.InvariantCulture, out var id)
                || Ids.TryParseGroup(token.Value, out id))
            {
                return id;
            }

            var region = RegionNumber.Parse(token.Value.Split(' ') is ["region", var name] ? name : token.Value);
            if (region == 0)
            {
                parsed.AddError($"--group is '{token.Value}'; it must be the ID of a group, or a name like "
                    + "placement, 'region 1' or q1.");
            }

            return RegionNumber.ToGroup(region).Value;
        }),
    ];

    /// <summary>Parses a number. The error names the option and the allowed range.</summary>
    public static T Parse<T>(ArgumentResult parsed, string name, (T First, T Last)? bounds)
        where T : struct, IBinaryInteger<T>
    {
        var text = parsed.Tokens[^1].Value;
        var isNumber = T.TryParse(text, CultureInfo.InvariantCulture, out var number);
        if (!isNumber || (bounds is { } range && (number < range.First || number > range.Last)))
        {
            parsed.AddError($"{name} is '{text}'; it must be a number"
                + (bounds is var (first, last) ? $" from {first} to {last}." : "."));
        }

        return number;
    }
}
