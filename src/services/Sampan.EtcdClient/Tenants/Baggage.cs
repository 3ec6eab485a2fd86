using System.Diagnostics;

namespace Sampan.Tenants;

/// <summary>Stores the baggage of a trace in the format of the W3C header <c>baggage</c>.</summary>
internal static class Baggage
{
    // Callers choose the baggage, and each write of a saga repeats it.
    private const int LengthMax = 1024;

    /// <summary>Returns the entries of the current span that fit into the limit; null if there are none.</summary>
    public static string? ReadCurrent()
    {
        string? text = null;
        var entries = Activity.Current?.Baggage ?? [];
        foreach (var (name, value) in entries.DistinctBy(entry => entry.Key, StringComparer.Ordinal))
        {
            var entry = $"{Uri.EscapeDataString(name)}={Uri.EscapeDataString(value ?? string.Empty)}";
            var longer = text is null ? entry : $"{text},{entry}";
            text = longer.Length <= LengthMax ? longer : text;
        }

        return text;
    }

    /// <summary>
    /// Starts a span with a stored parent and baggage. Also without a listener, it passes them on to further calls.
    /// </summary>
    public static Activity? StartSpan(
        ActivitySource source, string name, ActivityKind kind, string? parent, string? baggage)
    {
        var span = source.StartActivity(name, kind, parent)
            ?? (string.IsNullOrEmpty(parent) ? null : new Activity(name).SetParentId(parent).Start());
        foreach (var entry in baggage?.Length <= LengthMax ? baggage.Split(',') : [])
        {
            if (entry.Split(';')[0].Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value])
            {
                span?.SetBaggage(Uri.UnescapeDataString(key), Uri.UnescapeDataString(value));
            }
        }

        return span;
    }
}
