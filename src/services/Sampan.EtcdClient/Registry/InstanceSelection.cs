namespace Sampan.Registry;

/// <summary>Decides from the registry alone which instances of a service get requests.</summary>
internal static class InstanceSelection
{
    /// <summary>
    /// How long instances that seem to have failed can be used. Longer faults of the network or of a shared dependency
    /// are rare, and addresses can belong to other programs later.
    /// </summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(10);

    /// <summary>Applies the rules in their order.</summary>
    /// <param name="known">All instances of the service, by name.</param>
    /// <param name="zone">The zone of the caller, if it has one.</param>
    /// <param name="now">The time, by the same clock as that of the instances.</param>
    public static List<KnownInstance> Select(List<KnownInstance> known, string? zone, TimeSpan now) =>
        InZone(known, WithoutFailed(Enabled(known, now)), zone);

    /// <summary>Returns the instances that may get requests at all.</summary>
    public static List<KnownInstance> Enabled(List<KnownInstance> known, TimeSpan now) => known.FindAll(
        instance => instance is { IsDisabled: false, Weight: > 0, Record.State: not InstanceState.Draining }
            && !(now - instance.FailedSince >= KeptFor));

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

    // If most registered instances are unready, the likely cause is a dependency that they share, and the others would
    // get too many requests. An instance whose record has expired is probably lost, so it is only the last resort.
    private static List<KnownInstance> WithoutFailed(List<KnownInstance> enabled)
    {
        if (!enabled.Exists(instance => instance.FailedSince is not null))
        {
            return enabled;
        }

        var registered = enabled.FindAll(instance => instance.IsRegistered);
        if (registered.Count == 0)
        {
            return enabled;
        }

        var ready = registered.FindAll(instance => instance.FailedSince is null);
        return 2 * ready.Count >= registered.Count ? ready : registered;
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
