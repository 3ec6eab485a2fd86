using System.Globalization;
using Sampan.Cli.Output;
using Sampan.Documents;
using Sampan.Operations.Documents;
using Sampan.Secrets;

namespace Sampan.Cli.Config;

/// <summary>The tables of <c>sampan config</c>.</summary>
internal static class ConfigTables
{
    private const string Null = "(null)";

    /// <summary>Shows all values of a release, or prints one of them.</summary>
    public static async Task ShowValuesAsync(
        ConfigDocument document, string? name, int? number, bool isJson, string? keyPath)
    {
        using var key = await document.LoadKeyAsync(keyPath);
        var (state, _) = await document.Reader.ReadStateAsync(document.Cancellation);
        var shown = number ?? state.Release;
        var release = await document.Reader.ReadReleaseAsync(shown, document.Cancellation);
        if (name is not null && !release.Values.ContainsKey(name))
        {
            throw new PublishException(
                shown == 0 ? NoRelease(document) : $"Release {shown} of {document.Name} has no value {name}.");
        }

        var values = SettingNames.Sort(release.Values.Where(
            value => name is null || string.Equals(value.Key, name, StringComparison.OrdinalIgnoreCase)));

        // JSON keeps the ciphertext, so that `import` restores the same secrets.
        foreach (var secret in key is null && isJson ? [] : SecretValue.AllOf(document.Name, values))
        {
            values[secret.Name] = key is null ? SecretValue.Hidden : secret.Require(key);
        }

        if (isJson)
        {
            var shape = name is null ? release.Shape : null;
            if (name is null)
            {
                // An earlier release is exported to return to it, so only changes after the main one count.
                var main = await document.Reader.ReadReleaseAsync(state.Release, document.Cancellation);
                values[ExportOrigin.Member] = ExportOrigin.Of(document.Name, state.Release, main);
            }

            await Running.WriteJsonAsync(document.Output, DocumentShape.Write(values, shape));
            return;
        }

        if (name is not null)
        {
            // A script needs the exact value, and a terminal must not execute it.
            var value = values[name] ?? string.Empty;
            await (Printing.Console(document.Output).Profile.Out.IsTerminal
                ? Running.WriteLineAsync(document.Output, value)
                : Running.WriteExactAsync(document.Output, value));
            return;
        }

        if (release.Values.Count == 0)
        {
            await document.SayAsync(
                shown == 0 ? NoRelease(document) : $"Release {shown} of {document.Name} has no values.");
            return;
        }

        var table = Printing.Table("name", $"release {shown}");
        foreach (var value in values)
        {
            table.AddTexts(value.Key, value.Value ?? Null);
        }

        Printing.Console(document.Output).Write(table);
    }

    /// <summary>Shows the releases in use, and the instances with what they use.</summary>
    public static async Task ShowStatusAsync(ConfigDocument document)
    {
        var (state, _) = await document.Reader.ReadStateAsync(document.Cancellation);
        var instances = await document.Reader.ReadInstancesAsync(document.Cancellation);
        await document.SayAsync(
            (state.Release == 0 ? $"{document.Name} has no main release yet" : $"Main release: {state.Release}")
            + (state.Rollout is { } rollout ? $". Rollout: release {rollout.Release} for {rollout}." : "."));
        if (instances.Count == 0)
        {
            await document.SayAsync("No running instance uses the document.");
            return;
        }

        var table = Printing.Table("service", "instance", "release", "rejected");
        foreach (var instance in instances)
        {
            var rejection = instance.Record.Rejected.GetValueOrDefault(document.Name);
            table.AddTexts(
                instance.Service,
                instance.Instance,
                Text(instance.Record.Releases[document.Name]),
                rejection is null ? string.Empty : $"{rejection.Release}: {rejection.Reason}");
        }

        Printing.Console(document.Output).Write(table);
    }

    /// <summary>Shows the releases, the newest first.</summary>
    public static async Task ShowHistoryAsync(ConfigDocument document)
    {
        var (state, _) = await document.Reader.ReadStateAsync(document.Cancellation);
        var history = await document.Reader.ReadHistoryAsync(document.Cancellation);
        if (history.Count == 0)
        {
            await document.SayAsync($"{document.Name} has no releases.");
            return;
        }

        var table = Printing.Table("release", "used by", "made from", "time", "author", "note");
        foreach (var (number, release) in history)
        {
            table.AddTexts(
                Text(number),
                number == state.Release ? "main release" : number == state.Rollout?.Release ? $"{state.Rollout}" : "",
                release.Base == 0 ? string.Empty : Text(release.Base),
                Printing.Time(release.Time.UtcTicks),
                release.Author,
                release.Note ?? string.Empty);
        }

        Printing.Console(document.Output).Write(table);
    }

    /// <summary>Shows the values that differ between two releases.</summary>
    public static async Task ShowDifferencesAsync(ConfigDocument document, int from, int to)
    {
        var before = await document.Reader.ReadReleaseAsync(from, document.Cancellation);
        var after = await document.Reader.ReadReleaseAsync(to, document.Cancellation);
        var table = Printing.Table("name", $"release {from}", $"release {to}");
        foreach (var change in ValueChange.Between(before.Values, after.Values))
        {
            table.AddTexts(change.Name, Describe(change.Before), Describe(change.After));
        }

        if (table.Rows.Count == 0)
        {
            await document.SayAsync("Both releases have the same values.");
            return;
        }

        Printing.Console(document.Output).Write(table);
    }

    private static string Describe(DocumentValue setting) => setting switch
    {
        { IsSet: false } => "(none)",
        { Text: null } => Null,
        _ => SecretValue.IsSecret(setting.Text) ? SecretValue.Hidden : setting.Text,
    };

    private static string NoRelease(ConfigDocument document) =>
        $"{document.Name} has no release yet. `sampan config list` shows all documents.";

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
