using Sampan.Registry;

namespace Sampan.Operations;

/// <summary>Changes how many requests an instance gets, or else each instance of a version.</summary>
internal sealed record WeightChange(string Service, string? Instance, string? Version)
{
    /// <inheritdoc cref="RegistryEditor.SeenRevision"/>
    public long? SeenRevision { get; init; }

    private string Key =>
        Version is null ? InstanceOverrides.OfInstance($"{Instance}") : InstanceOverrides.OfVersion(Version);

    /// <summary>Sets the weight, or removes it if it is null. Returns the result in sentences.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="weight">The weight.</param>
    /// <param name="missing">Creates the error for an unknown instance or service, from the known instances.</param>
    /// <param name="stop">Ends the wait.</param>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<string> ApplyAsync(
        ClusterAccess cluster,
        int? weight,
        Func<IReadOnlyList<InstanceStatus>, Exception> missing,
        CancellationToken stop)
    {
        var registry = new RegistryEditor(cluster.Connection) { SeenRevision = SeenRevision };
        if (weight is not { } value)
        {
            var wasSet = await registry.RemoveOverrideAsync(Service, Key, stop);
            return wasSet ? $"The weight of {this} is removed." : $"No weight is set for {this}.";
        }

        // A version gets its weight before it is deployed.
        var known = await registry.ReadAsync(Service, stop);
        if (!known.Any(one => Version is not null || Includes(one)))
        {
            throw missing(known);
        }

        var weighting = new Weighting { Weight = value, Author = cluster.Author, Time = cluster.Time.GetUtcNow() };
        await registry.SetWeightAsync(Service, Key, weighting, stop);
        return $"The weight of {this} is {value}. {DescribeShare(await registry.ReadAsync(Service, stop))}";
    }

    /// <inheritdoc/>
    public override string ToString() => PlainText.Name(Version is null ? Instance : $"version {Version}");

    private bool Includes(InstanceStatus status) => Version is null
        ? string.Equals(status.Name, Instance, StringComparison.Ordinal)
        : string.Equals(status.Record?.Version, Version, StringComparison.Ordinal);

    private string DescribeShare(IReadOnlyList<InstanceStatus> instances)
    {
        var ready = instances.Where(one => one.IsServing).ToList();
        if (!ready.Exists(Includes))
        {
            return "No such instance is ready yet.";
        }

        var shares = new InstanceShares(ready);
        return shares.HasAny
            ? $"That is {shares.Describe(Includes)} now."
            : $"No instance of {Service} gets requests now.";
    }
}
