using System.Globalization;
using Sampan.Placement.Rules;

namespace Sampan.Cli.KeyValues;

/// <summary>
/// A rule as text in one line, such as <c>prefix=account/ voters=3 learners=0 keep-together=2</c>. The values are
/// escaped as in a <see cref="KeyLine"/>, and a space is <c>\x20</c>.
/// </summary>
internal static class RuleLine
{
    private static readonly string[] _names =
        ["prefix", "voters", "learners", "keep-together", "voter-zone", "leader-zone", "learner-zone", "inherits"];

    // In the order of the bits of RuleValues.
    private static readonly string[] _options =
        ["voters", "voter-zones", "leader-zone", "learners", "learner-zone", "keep-together"];

    /// <summary>Returns the names that <c>sampan rule set</c> has for these values.</summary>
    public static IEnumerable<string> NamesOf(RuleValues values) =>
        _options.Where((_, bit) => values.HasFlag((RuleValues)(1 << bit)));

    /// <summary>Returns the text of a rule.</summary>
    public static string Of(PlacementRule rule)
    {
        (string Name, string Zone)[] zones =
        [
            .. rule.VoterZones.Select(zone => ("voter-zone", zone)),
            ("leader-zone", rule.LeaderZone),
            ("learner-zone", rule.LearnerZone),
        ];
        return string.Create(
            CultureInfo.InvariantCulture,
            $"prefix={Escape(rule.Prefix)} voters={rule.Voters} learners={rule.Learners} "
            + $"keep-together={rule.KeepTogether}")
            + string.Concat(zones.Where(one => one.Zone.Length > 0).Select(one => $" {one.Name}={Escape(one.Zone)}"))
            + string.Concat(NamesOf(rule.Inherited).Select(name => $" inherits={name}"));
    }

    /// <summary>Returns the rule of a text, which may still have a problem; null if the text is damaged.</summary>
    public static PlacementRule? TryParse(string text)
    {
        var fields = new List<(string Name, Bytes Value)>();
        foreach (var field in text.Split(' '))
        {
            if (field.Split('=', 2) is not [var name, var escaped] || !_names.Contains(name, StringComparer.Ordinal)
                || KeyLine.TryDecode(escaped) is not { } value)
            {
                return null;
            }

            fields.Add((name, value));
        }

        var values = fields.ToLookup(field => field.Name, field => field.Value, StringComparer.Ordinal);
        var bits = values["inherits"].Select(name => Array.IndexOf(_options, name.ToString())).ToHashSet();
        return values["prefix"].ToArray() is [var prefix] && NumberOf("voters") is { } voters
            && NumberOf("learners") is { } learners && NumberOf("keep-together") is { } together && !bits.Contains(-1)
            ? new PlacementRule
            {
                Prefix = prefix.ToArray(),
                Voters = voters,
                Learners = learners,
                KeepTogether = together,
                VoterZones = [.. values["voter-zone"].Select(zone => zone.ToString())],
                LeaderZone = values["leader-zone"].LastOrDefault().ToString(),
                LearnerZone = values["learner-zone"].LastOrDefault().ToString(),
                Inherited = (RuleValues)bits.Sum(bit => 1 << bit),
            }
            : null;

        int? NumberOf(string name) => values[name].ToArray() is [var digits]
            && int.TryParse(digits.Span, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number
                : null;
    }

    private static string Escape(Bytes value) => KeyLine.Of(value).Replace(" ", @"\x20", StringComparison.Ordinal);
}
