namespace Sampan;

/// <summary>A configuration provider that can reject a release. Packages add the checks of their settings.</summary>
internal interface IReleaseChecks
{
    /// <summary>Checks a section in later releases. The function returns a mistake in its values, or null.</summary>
    void Add(string section, Func<IEnumerable<KeyValuePair<string, string?>>, string?> findMistake);
}
