using System.Globalization;

namespace Sampan.Server.Options;

/// <summary>
/// Detects variables that are not settings. Kubernetes sets variables in every container for each service of the
/// namespace. For a service named sampan-client or etcd-tls, their names start like those of settings.
/// </summary>
internal static class ServiceVariables
{
    /// <summary>Whether a variable has the form of those that Kubernetes sets.</summary>
    public static bool Contains(string name, string value)
    {
        var words = name.Split('_');

        // For a service named sampan or etcd, every value is ignored.
        return words is [_, "PORT", ..] or [_, "SERVICE", _, ..]
            || Enumerable.Range(1, words.Length - 1).Any(start => IsEndOfName(words[start..], value));
    }

    // SAMPAN_CLIENT_PORT=2379 has no scheme, so a person set it. The server must report that this setting does not
    // exist.
    private static bool IsEndOfName(string[] words, string value) => words switch
    {
        ["SERVICE", "HOST"] => true,
        ["SERVICE", "PORT", ..] => IsPort(value),
        ["PORT"] => value.Contains("://", StringComparison.Ordinal),
        ["PORT", var port, "TCP" or "UDP" or "SCTP"] => IsPort(port),
        ["PORT", var port, "TCP" or "UDP" or "SCTP", "ADDR" or "PORT" or "PROTO"] => IsPort(port),
        _ => false,
    };

    private static bool IsPort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _);
}
