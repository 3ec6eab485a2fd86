using Microsoft.Extensions.Configuration;

namespace Sampan.Sharding;

/// <summary>
/// The suspended tenants, drained servers and removed databases of a map. They are in the map's document, but in the
/// section <c>ShardMarks:NAME</c>.
/// </summary>
internal sealed class MapMarks
{
    private const string Format = "1";

    private static readonly string[] _names = [nameof(Format), nameof(Suspended), nameof(Drained), nameof(Removed)];

    /// <summary>Reads the marks. They can name tenants and servers that were deleted from the map by hand.</summary>
    /// <exception cref="FormatException">A setting is invalid.</exception>
    public MapMarks(string map, IConfiguration configuration)
    {
        var section = configuration.GetSection(SectionOf(map));
        if (section[nameof(Format)] is not (null or Format))
        {
            throw ShardMapReader.Wrong(section.GetSection(nameof(Format)), $"{Format} for this version of Sampan");
        }

        ShardMapReader.CheckSettings(section, _names);
        Suspended = ReadFlags(section.GetSection(nameof(Suspended)));
        Drained = ReadFlags(section.GetSection(nameof(Drained)));
        Removed = section.GetSection(nameof(Removed)).GetChildren().Select(one => one.Value).OfType<string>()
            .ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>The tenants whose requests are refused.</summary>
    public IReadOnlySet<string> Suspended { get; }

    /// <summary>The servers that get no new shards.</summary>
    public IReadOnlySet<string> Drained { get; }

    /// <summary>The databases of removed tenants, except those with a unique name.</summary>
    public IReadOnlySet<string> Removed { get; }

    /// <summary>Sets a mark in the values of a map's document. A null value deletes the mark.</summary>
    public static void Set(IDictionary<string, string?> values, string map, string kind, string name, string? value)
    {
        var setting = $"{SectionOf(map)}:{kind}:{name}";
        values.Remove(setting);
        if (value is not null)
        {
            (values[$"{SectionOf(map)}:{nameof(Format)}"], values[setting]) = (Format, value);
        }
    }

    private static string SectionOf(string map) => $"ShardMarks:{map}";

    // A value is null if a new release has deleted the mark during this read.
    private static HashSet<string> ReadFlags(IConfigurationSection section) => section.GetChildren()
        .Where(flag => bool.TryParse(flag.Value ?? "false", out var isSet)
            ? isSet
            : throw ShardMapReader.Wrong(flag, "true or false"))
        .Select(flag => flag.Key.ToLowerInvariant()).ToHashSet(StringComparer.Ordinal);
}
