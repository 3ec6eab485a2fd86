namespace Sampan.Registry;

/// <summary>An instance as an administrator sees it.</summary>
/// <param name="Service">The service.</param>
/// <param name="Name">Host and port of the instance.</param>
/// <param name="Record">Its record; null if it is disabled and not registered.</param>
/// <param name="IsDisabled">Whether an administrator has disabled it.</param>
internal sealed record InstanceStatus(string Service, string Name, InstanceRecord? Record, bool IsDisabled)
{
    /// <summary>Its weight, as callers see it.</summary>
    public int Weight { get; init; } = Weighting.Default;

    /// <summary>Whether callers send it new requests, if it has a weight.</summary>
    public bool IsServing => this is { IsDisabled: false, Record.State: InstanceState.Ready };

    /// <summary>Its state in words.</summary>
    public string State
    {
        get
        {
            var state = Record is { } record ? $"{record.State}".ToLowerInvariant() : "not registered";
            return IsDisabled ? $"disabled, {state}" : state;
        }
    }
}
