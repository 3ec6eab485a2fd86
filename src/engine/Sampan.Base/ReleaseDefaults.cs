namespace Sampan.Base;

/// <summary>
/// The value of the setting <c>Defaults</c>, which services, stores, clients, members and commands share. The default
/// value of this type is the defaults of release 0.2.
/// </summary>
/// <remarks>
/// A safer default that could stop a working application applies only if the application names the release that
/// introduced it, or a later one.
/// </remarks>
internal readonly record struct ReleaseDefaults
{
    /// <summary>The values of the setting, for error messages.</summary>
    public const string Allowed = "0.2, 0.3 or 0.4";

    private const int FirstMinor = 2;

    private readonly int _releasesAfterFirst;

    private ReleaseDefaults(int minor) => _releasesAfterFirst = minor - FirstMinor;

    /// <summary>The defaults of release 0.2, which have no case.</summary>
    public static ReleaseDefaults Release02 => new(minor: 2);

    /// <summary>The defaults of release 0.3.</summary>
    public static ReleaseDefaults Release03 => new(minor: 3);

    /// <summary>The defaults of release 0.4.</summary>
    public static ReleaseDefaults Release04 => new(minor: 4);

    /// <summary>Returns the defaults that a setting selects; those of 0.2 if it is missing or invalid.</summary>
    public static ReleaseDefaults Of(string? text) => Find(text) ?? Release02;

    /// <summary>Whether the setting is missing or names a known release.</summary>
    public static bool IsValid(string? text) => Find(text) is not null;

    /// <summary>Throws an <see cref="ArgumentException"/> unless the setting is valid.</summary>
    public static void Check(string? text, string setting = "Defaults")
    {
        if (!IsValid(text))
        {
            throw new ArgumentException($"{setting} is \"{text}\"; it must be {Allowed}.", setting);
        }
    }

    /// <summary>Whether these defaults select the newer behavior in a case.</summary>
    public bool Has(DefaultCase defaultCase) =>
        defaultCase is not (DefaultCase.EmptyStores or DefaultCase.LockOnPermanentKey or DefaultCase.TlsErrorAtStart)
        && _releasesAfterFirst >= 0;

    /// <summary>Compares two settings. To select a behavior, call <see cref="Has"/> instead.</summary>
    public bool Includes(ReleaseDefaults other) => _releasesAfterFirst >= other._releasesAfterFirst;

    /// <summary>Returns the release as the setting names it, such as <c>0.3</c>.</summary>
    public override string ToString() => FormattableString.Invariant($"0.{FirstMinor + _releasesAfterFirst}");

    private static ReleaseDefaults? Find(string? text) => text?.Trim() switch
    {
        null or "" or "0.2" or "0.2.0" => Release02,
        "0.3" or "0.3.0" => Release03,
        "0.4" or "0.4.0" => Release04,
        _ => null,
    };
}
