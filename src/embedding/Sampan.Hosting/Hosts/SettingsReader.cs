using System.Globalization;
using Microsoft.Extensions.Configuration;
using Sampan.Base;

namespace Sampan.Hosts;

/// <summary>
/// Reads <see cref="SampanOptions"/> from a section of the configuration. Unlike the usual binding, it refuses names
/// that it does not know, so that a typing error in a settings file does not silently start a store with defaults.
/// </summary>
internal static class SettingsReader
{
    private static readonly string[] _names =
    [
        nameof(SampanOptions.Cluster), nameof(SampanOptions.Store), nameof(SampanOptions.Stores),
        nameof(SampanOptions.Founders), nameof(SampanOptions.DataPath), nameof(SampanOptions.ElectionTimeout),
        nameof(SampanOptions.GroupsMax), nameof(SampanOptions.RequestTimeout), nameof(SampanOptions.LeaseReads),
        nameof(SampanOptions.Certificates), nameof(SampanOptions.Priorities),
        nameof(SampanOptions.SpreadLeaders), nameof(SampanOptions.SnapshotBytesPerSecond),
        nameof(SampanOptions.AcceptChanges), nameof(SampanOptions.SnapshotInterval),
        nameof(SampanOptions.SnapshotLogBytes),
    ];

    private static readonly string[] _certificateNames =
    [
        nameof(SampanCertificates.Certificate), nameof(SampanCertificates.Key), nameof(SampanCertificates.Authority),
    ];

    /// <summary>
    /// Returns the settings. Throws an <see cref="ArgumentException"/> that names the first wrong one, its value and
    /// what is allowed.
    /// </summary>
    public static SampanOptions Read(IConfiguration section)
    {
        var options = new SampanOptions();
        foreach (var setting in section.GetChildren())
        {
            Apply(options, setting);
        }

        return options;
    }

    private static void Apply(SampanOptions options, IConfigurationSection setting)
    {
        var name = NameOf(setting, _names);
        if (setting.Value is null && !setting.GetChildren().Any())
        {
            // JSON's null means the default.
            return;
        }

        switch (name)
        {
            case nameof(SampanOptions.AcceptChanges):
                options.AcceptChanges = setting.Value;
                break;
            case nameof(SampanOptions.Cluster):
                options.Cluster = TextOf(setting);
                break;
            case nameof(SampanOptions.Store):
                options.Store = NumberOf(setting, setting.Value);
                break;
            case nameof(SampanOptions.Stores):
                foreach (var store in setting.GetChildren())
                {
                    options.Stores[NumberOf(store, store.Key)] = TextOf(store);
                }

                break;
            case nameof(SampanOptions.Founders):
                ReadFounders(options, setting);
                break;
            case nameof(SampanOptions.DataPath):
                options.DataPath = TextOf(setting);
                break;
            case nameof(SampanOptions.ElectionTimeout):
                options.ElectionTimeout = DurationOf(setting);
                break;
            case nameof(SampanOptions.GroupsMax):
                options.GroupsMax = CountOf(setting, "a number of groups");
                break;
            case nameof(SampanOptions.RequestTimeout):
                options.RequestTimeout = DurationOf(setting);
                break;
            case nameof(SampanOptions.LeaseReads):
                options.LeaseReads = FlagOf(setting);
                break;
            case nameof(SampanOptions.Priorities):
                options.Priorities = string.IsNullOrEmpty(setting.Value)
                    ? setting.GetChildren().ToDictionary(
                        store => NumberOf(store, store.Key), store => CountOf(store, "a number from 0 on"))
                    : throw Wrong(setting, setting.Value, "a priority for each store, as in Priorities:1 = 100");
                break;
            case nameof(SampanOptions.SpreadLeaders):
                options.SpreadLeaders = FlagOf(setting);
                break;
            default:
                ApplyRest(options, name, setting);
                break;
        }
    }

    private static void ApplyRest(SampanOptions options, string name, IConfigurationSection setting)
    {
        switch (name)
        {
            case nameof(SampanOptions.SnapshotBytesPerSecond):
                options.SnapshotBytesPerSecond = SizeOf(setting);
                break;
            case nameof(SampanOptions.SnapshotLogBytes):
                options.SnapshotLogBytes = SizeOf(setting);
                break;
            case nameof(SampanOptions.SnapshotInterval):
                options.SnapshotInterval = DurationOf(setting);
                break;
            default:
                options.Certificates = CertificatesOf(setting);
                break;
        }
    }

    private static long SizeOf(IConfigurationSection setting) =>
        Quantities.ParseBytes(TextOf(setting)) ?? throw Wrong(setting, setting.Value, "a size like 20MiB");

    // An array, or "1, 2, 3" in a variable or an argument.
    private static void ReadFounders(SampanOptions options, IConfigurationSection setting)
    {
        var founders = setting.Value is { } list
            ? list.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries)
            : setting.GetChildren().Select(one => one.Value ?? string.Empty);
        foreach (var founder in founders)
        {
            options.Founders.Add(NumberOf(setting, founder));
        }
    }

    private static SampanCertificates? CertificatesOf(IConfigurationSection setting)
    {
        var files = new SampanCertificates();
        var isSet = false;
        foreach (var file in setting.GetChildren())
        {
            isSet = true;
            switch (NameOf(file, _certificateNames))
            {
                case nameof(SampanCertificates.Certificate):
                    files.Certificate = TextOf(file);
                    break;
                case nameof(SampanCertificates.Key):
                    files.Key = TextOf(file);
                    break;
                default:
                    files.Authority = TextOf(file);
                    break;
            }
        }

        // The files of one environment replace the None of the common settings.
        if (isSet)
        {
            return files;
        }

        if (string.IsNullOrWhiteSpace(setting.Value))
        {
            return null;
        }

        return TextOf(setting).Equals(nameof(SampanCertificates.None), StringComparison.OrdinalIgnoreCase)
            ? SampanCertificates.None
            : throw Wrong(setting, setting.Value, "None, or the settings Certificate, Key and Authority");
    }

    private static string NameOf(IConfigurationSection setting, string[] names) =>
        Array.Find(names, name => string.Equals(name, setting.Key, StringComparison.OrdinalIgnoreCase))
        ?? throw new ArgumentException(
            $"{setting.Path} is not a setting; the settings are {string.Join(", ", names)}.", setting.Path);

    private static string TextOf(IConfigurationSection setting) =>
        setting.Value?.Trim() ?? throw Wrong(setting, "a group of settings", "one value");

    private static ulong NumberOf(IConfigurationSection setting, string? text) =>
        ulong.TryParse(text?.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Wrong(setting, text, "the number of a store");

    private static int CountOf(IConfigurationSection setting, string allowed) =>
        int.TryParse(TextOf(setting), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? count
            : throw Wrong(setting, setting.Value, allowed);

    private static bool FlagOf(IConfigurationSection setting) =>
        bool.TryParse(TextOf(setting), out var isOn) ? isOn : throw Wrong(setting, setting.Value, "true or false");

    private static TimeSpan DurationOf(IConfigurationSection setting) => Quantities.ParseDuration(TextOf(setting))
        ?? throw Wrong(setting, TextOf(setting), "a duration like 500ms, 5s or 00:00:05");

    private static ArgumentException Wrong(IConfigurationSection setting, string? value, string allowed) =>
        new($"{setting.Path} is \"{value}\"; it must be {allowed}.", setting.Path);
}
