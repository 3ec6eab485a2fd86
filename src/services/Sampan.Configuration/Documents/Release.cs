namespace Sampan.Documents;

/// <summary>One version of a document. It is complete and never changes.</summary>
internal sealed record Release
{
    /// <summary>The main release from which it was made; 0 for the first one.</summary>
    public int Base { get; init; }

    /// <summary>Whether all instances were rejecting <see cref="Base"/> when this release replaced it.</summary>
    public bool IsBaseRejected { get; init; }

    /// <summary>For a new release, what becomes its <see cref="StoredRelease.Import"/>.</summary>
    public string? Import { get; init; }

    /// <summary>
    /// The JSON of the last imported file without its values, for exports; null if there was none. Instances ignore it.
    /// </summary>
    public string? Shape { get; init; }

    /// <summary>What is stored of it; null if it is stored with all its values.</summary>
    public ReleaseChanges? Changes { get; init; }

    /// <summary>All values, by their full names such as <c>Payments:Timeout</c>.</summary>
    public SortedDictionary<string, string?> Values { get; init => field = SettingNames.Sort(value); } =
        SettingNames.Sort([]);
}
