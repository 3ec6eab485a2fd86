using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Sampan.Base;

namespace Sampan;

/// <summary>
/// The rule of a quota: <see cref="PerSecond"/>, or <see cref="Permits"/> and <see cref="Window"/>. It applies to all
/// instances together.
/// </summary>
public sealed record QuotaOptions : IValidatableObject
{
    /// <summary>The default of <see cref="Partitions"/>.</summary>
    internal const int PartitionsDefault = 10_000;

    /// <summary>The largest value of <see cref="Partitions"/>, which each instance keeps in memory.</summary>
    internal const int PartitionsMax = 100_000;

    private const int PerSecondMax = 10_000_000, PermitsMax = 10_000_000;

    // A permit counts for a second longer than its window. Below this, the quota could not be used up.
    private static readonly TimeSpan _windowMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _windowMax = TimeSpan.FromDays(1);

    /// <summary>
    /// How many permits all instances give in a second: 1 to 10,000,000. Each instance has a share of them and asks no
    /// other process, so this is the choice for fast requests.
    /// </summary>
    public int? PerSecond { get; set; }

    /// <summary>
    /// How many permits all instances give in any <see cref="Window"/>: 1 to 10,000,000. The cluster counts them,
    /// so each request waits for a write.
    /// </summary>
    public int? Permits { get; set; }

    /// <summary>The time for which <see cref="Permits"/> counts: 10 seconds to a day.</summary>
    public TimeSpan? Window { get; set; }

    /// <summary>
    /// How many partitions, such as users, are counted in the etcd keys: 1 to 100,000. The default is 10,000. The
    /// key-value store counts any number of further ones.
    /// </summary>
    public int? Partitions { get; set; }

    /// <summary>
    /// What an instance does when it cannot renew its session. The default is <see cref="DisconnectedMode.KeepShare"/>.
    /// With <see cref="Permits"/>, requests are always rejected then.
    /// </summary>
    public DisconnectedMode? WhenDisconnected { get; set; }

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        if (FindMistake() is { } mistake)
        {
            throw new ArgumentException(mistake.Problem, mistake.Setting);
        }
    }

    /// <summary>Returns what is wrong with the rule.</summary>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (FindMistake() is { } mistake)
        {
            yield return new ValidationResult(mistake.Problem, [mistake.Setting]);
        }
    }

    /// <summary>The rule as text, such as <c>1000 per second</c>.</summary>
    public override string ToString()
    {
        var limit = PerSecond is null
            ? $"{Permits} in {Window}"
            : $"{PerSecond} per second, {WhenDisconnected ?? DisconnectedMode.KeepShare} when disconnected";
        return Partitions is null ? limit : $"{limit}, {Partitions} partitions in etcd keys";
    }

    /// <summary>Reads the rule of a section.</summary>
    /// <exception cref="OptionsValidationException">
    /// It is missing or wrong. The message names the setting.
    /// </exception>
    internal static QuotaOptions Read(IConfigurationSection section)
    {
        var options = new QuotaOptions
        {
            PerSecond = Number(section, nameof(PerSecond)),
            Permits = Number(section, nameof(Permits)),
            Partitions = Number(section, nameof(Partitions)),
            Window = Value(section, nameof(Window), ParseWindow, "a time like 1m or 00:01:00"),
            WhenDisconnected = Value<DisconnectedMode>(
                section,
                nameof(WhenDisconnected),
                text => Enum.TryParse<DisconnectedMode>(text, ignoreCase: true, out var value)
                    && Enum.IsDefined(value) ? value : null,
                $"{DisconnectedMode.KeepShare} or {DisconnectedMode.Reject}"),
        };
        return options.FindMistake() is { } mistake
            ? throw Wrong(section, mistake.Setting, mistake.Problem)
            : options;
    }

    /// <summary>Returns the settings from which <see cref="Read"/> reads this rule.</summary>
    internal Dictionary<string, string> ToSettings() => new(StringComparer.Ordinal)
    {
        [nameof(PerSecond)] = $"{PerSecond}",
        [nameof(Permits)] = $"{Permits}",
        [nameof(Window)] = $"{Window}",
        [nameof(Partitions)] = $"{Partitions}",
        [nameof(WhenDisconnected)] = $"{WhenDisconnected}",
    };

    // As in .NET, a number without a unit means days.
    private static TimeSpan? ParseWindow(string text) =>
        Quantities.ParseDuration(int.TryParse(text, CultureInfo.InvariantCulture, out _) ? $"{text}d" : text);

    private static int? Number(IConfigurationSection section, string setting) => Value<int>(
        section,
        setting,
        text => int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var value) ? value : null,
        "a whole number");

    private static T? Value<T>(IConfigurationSection section, string setting, Func<string, T?> parse, string allowed)
        where T : struct => section[setting] is not { Length: > 0 } text
            ? null
            : parse(text) ?? throw Wrong(section, setting, $"\"{text}\" is not {allowed}.");

    private static OptionsValidationException Wrong(IConfigurationSection section, string setting, string problem) =>
        new(section.Key, typeof(QuotaOptions), [$"{section.Path}:{setting}: {problem}"]);

    private (string Setting, string Problem)? FindMistake() => this switch
    {
        { PerSecond: not null, Permits: not null } or { PerSecond: not null, Window: not null } =>
            (nameof(PerSecond), "PerSecond cannot be combined with Permits and Window."),
        { Partitions: < 1 or > PartitionsMax } =>
            (nameof(Partitions), $"{Partitions} is not from 1 to {PartitionsMax}."),
        { PerSecond: < 1 or > PerSecondMax } =>
            (nameof(PerSecond), $"{PerSecond} is not from 1 to {PerSecondMax}."),
        { PerSecond: not null } => null,
        { Permits: null, Window: null } =>
            (nameof(PerSecond), "The rule is missing: set PerSecond, or Permits and Window."),
        { Permits: null } => (nameof(Permits), "It is missing; Window needs it."),
        { Window: null } => (nameof(Window), "It is missing; Permits needs it."),
        { Permits: < 1 or > PermitsMax } => (nameof(Permits), $"{Permits} is not from 1 to {PermitsMax}."),
        _ when Window < _windowMin || Window > _windowMax =>
            (nameof(Window), $"{Window} is not from {_windowMin} to {_windowMax}."),
        { WhenDisconnected: DisconnectedMode.KeepShare } => (
            nameof(WhenDisconnected),
            "KeepShare needs PerSecond. With Permits, requests are rejected while the cluster does not answer."),
        _ => null,
    };
}
