namespace Sampan.Documents;

/// <summary>A running instance and the releases that it uses.</summary>
internal sealed record InstanceReleases(string Service, string Instance, ReleasesInUse Record)
{
    /// <summary>The labels that it is known to have.</summary>
    public IReadOnlyDictionary<string, string> Labels => Record.Labels
        ?? new Dictionary<string, string>(StringComparer.Ordinal) { ["service"] = Service, ["instance"] = Instance };

    /// <summary>Whether it uses this release.</summary>
    public bool Uses(string document, int release) => Record.Releases.GetValueOrDefault(document) == release;

    /// <summary>Whether it has rejected this release.</summary>
    public bool Rejects(string document, int release) =>
        Record.Rejected.GetValueOrDefault(document)?.Release == release;

    /// <summary>Whether it belongs to a rollout; null if that depends on labels that it does not report.</summary>
    public bool? IsSelectedBy(Rollout rollout) => Record.Labels is null && !rollout.Labels.Keys.All(Labels.ContainsKey)
        ? null
        : rollout.Contains(Instance, Labels);
}
