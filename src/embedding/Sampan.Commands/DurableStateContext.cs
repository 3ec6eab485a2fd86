namespace Sampan;

/// <summary>What an <see cref="IDurableState"/> needs to open its data.</summary>
public sealed class DurableStateContext
{
    /// <summary>
    /// The full path of the directory for all files of the state. It exists, and is empty for a new replica.
    /// </summary>
    public required string Directory { get; init; }

    /// <summary>The number of the group.</summary>
    public required ulong Group { get; init; }

    /// <summary>The services of the host. A store without a host has those of <c>SampanGroups.Services</c>.</summary>
    public required IServiceProvider Services { get; init; }
}
