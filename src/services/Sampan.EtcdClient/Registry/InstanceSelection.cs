namespace Sampan.Registry;

/// <summary>Decides which instances of a service get requests.</summary>
internal static class InstanceSelection
{
    /// <summary>
    /// How long instances that seem to have failed are used, if they are the majority. Longer faults of the network or
    /// of a shared dependency are rare, and addresses can belong to other programs later.
    /// </summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(10);

    /// <summary>Applies the rules in their order.</summary>
    /// <param name="known">All instances of the service, by name.</param>
    /// <param name="zone">The zone of the caller, if it has one.</param>
    /// <param name="now">The time, by the same clock as that of the instances.</param>
    public static List<KnownInstance> Select(List<KnownInstance> known, string? zone, TimeSpan now)
    {
        var enabled = known.FindAll(
            instance => !instance.IsDisabled && instance.Record.State != InstanceState.Draining
                && !(now - instance.FailedSince >= KeptFor));
        return InZone(known, WithoutFailed(enabled), zone);
    }

    /// <summary>
    /// Selects the instances for <c>http://_a.cart</c>: those of zone a while half of them work, otherwise all. If the
    /// service has no zones, the name means another endpoint, such as a port for administrators, and none is selected.
    /// </summary>
    /// <param name="known">All instances of the service, by name.</param>
    /// <param name="usable">Those that a caller without a zone would use.</param>
    /// <param name="zone">The zone. It is a part of a host name, so its case is unknown.</param>
    public static List<KnownInstance> SelectInZone(List<KnownInstance> known, List<KnownInstance> usable, string zone)
    {
        if (known.TrueForAll(instance => instance.Record.Zone is null))
        {
            return [];
        }

        var working = usable.FindAll(instance => IsInZone(instance) && instance.FailedSince is null);
        return working.Count > 0 && 2 * working.Count >= known.Count(IsInZone) ? working : usable;

        bool IsInZone(KnownInstance instance) =>
            string.Equals(instance.Record.Zone, zone, StringComparison.OrdinalIgnoreCase);
    }

    // If most instances seem to have failed, the likely cause is the network or a dependency that they share. Then the
    // others would get too many requests.
    private static List<KnownInstance> WithoutFailed(List<KnownInstance> enabled)
    {
        if (!enabled.Exists(instance => instance.FailedSince is not null))
        {
            return enabled;
        }

        var working = enabled.FindAll(instance => instance.FailedSince is null);
        return 2 * working.Count >= enabled.Count ? working : enabled;
    }

    // If most instances of the zone are missing, the others would get too many requests.
    private static List<KnownInstance> InZone(
        List<KnownInstance> known, List<KnownInstance> selected, string? zone)
    {
        if (zone is null)
        {
            return selected;
        }

        var near = selected.FindAll(IsNear);
        return near.Count > 0 && 2 * near.Count >= known.Count(IsNear) ? near : selected;

        bool IsNear(KnownInstance instance) => string.Equals(instance.Record.Zone, zone, StringComparison.Ordinal);
    }
}
