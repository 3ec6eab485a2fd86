using System.CommandLine;
using System.Globalization;
using Sampan.Placement;

namespace Sampan.Cli.Commands;

/// <summary>Creates arguments for the numbers of groups and stores.</summary>
internal static class Ids
{
    private const string Placement = "placement";

    /// <summary>Creates an argument. For a wrong value, the error says what is allowed.</summary>
    public static Argument<ulong> Argument(string name, string description) => new(name)
    {
        Description = description,
        CustomParser = parsed =>
        {
            if (parsed.Tokens.Count == 0)
            {
                return 0;
            }

            var text = parsed.Tokens[^1].Value;
            if (!TryParse(text, out var id))
            {
                parsed.AddError($"{name} is '{text}'; it must be a number above 0.");
            }

            return id;
        },
    };

    /// <summary>Creates an argument for a region, such as <c>17</c> or <c>q1</c>.</summary>
    public static Argument<ulong> Region(string description) => new("REGION")
    {
        Description = description,
        CustomParser = parsed =>
        {
            var region = parsed.Tokens is [.., var last] ? RegionNumber.Parse(last.Value) : 0;
            if (region == 0 && parsed.Tokens.Count > 0)
            {
                parsed.AddError(
                    $"REGION is '{parsed.Tokens[^1].Value}'; it must be a number above 0, or a name such as q1.");
            }

            return region;
        },
    };

    /// <summary>Parses an ID, which is above 0.</summary>
    public static bool TryParse(string text, out ulong id) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out id) && id > 0;

    /// <summary>Parses the ID of a group, or the name of the placement group.</summary>
    public static bool TryParseGroup(string text, out ulong id)
    {
        id = RegionNumber.Placement.Value;
        return text is Placement || TryParse(text, out id);
    }

    /// <summary>Returns a group as commands accept it.</summary>
    public static string NameOfGroup(ulong id) =>
        id == RegionNumber.Placement.Value ? Placement : id.ToString(CultureInfo.InvariantCulture);
}
