namespace Sampan.Base;

/// <summary>Reads the setting <c>Defaults</c>, which services, stores, clients, servers and commands share.</summary>
/// <remarks>
/// A safer default that could stop a working program applies only if the program names the release that introduced it.
/// </remarks>
internal static class DefaultsVersion
{
    /// <summary>The values of the setting, for error messages.</summary>
    public const string Allowed = "0.2 or 0.3";

    /// <summary>Whether the setting is missing or names a known release.</summary>
    public static bool IsValid(string? text) => text?.Trim() is null or "" or "0.2" or "0.2.0" || Includes03(text);

    /// <summary>Whether the setting selects the defaults that release 0.3 introduced.</summary>
    public static bool Includes03(string? text) => text?.Trim() is "0.3" or "0.3.0";

    /// <summary>Throws an <see cref="ArgumentException"/> unless the setting is valid.</summary>
    public static void Check(string? text, string setting = "Defaults")
    {
        if (!IsValid(text))
        {
            throw new ArgumentException($"{setting} is \"{text}\"; it must be {Allowed}.", setting);
        }
    }
}
