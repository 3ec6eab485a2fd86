using System.Net;
using Sampan.Registry;

namespace Sampan;

/// <summary>The settings of the registry of services.</summary>
public sealed record SampanDiscoveryOptions
{
    /// <summary>
    /// The name under which this program is registered, such as <c>orders</c>. Without a name it is not registered, and
    /// only finds others.
    /// </summary>
    public string? Register { get; set; }

    /// <summary>
    /// The address at which callers reach this program, if it is not the one at which the web server listens: for
    /// example <c>http://10.0.0.7:8080</c>. For http and https, write both with a comma. Further ports have names:
    /// <c>http://10.0.0.7:8080,grpc=http://10.0.0.7:8081</c>. No other instance may have the same address.
    /// </summary>
    public string? Advertise { get; set; }

    /// <summary>
    /// The zone of this program, such as a data center. Requests prefer instances of the same zone.
    /// </summary>
    public string? Zone { get; set; }

    /// <summary>
    /// How many requests this program gets, compared with the other instances of its service: from 0 to 10,000. The
    /// default is 100. <c>sampan services weight</c> overrides it.
    /// </summary>
    public int Weight { get; set; } = Weighting.Default;

    /// <summary>
    /// How long the program serves requests after the registry says that it is going to stop. In this time, callers
    /// change to other instances. The default is 5 seconds. It must be below <c>HostOptions.ShutdownTimeout</c>.
    /// </summary>
    public TimeSpan DrainTime { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long this program sends fewer requests to an instance that was started: a tenth first, and then more and
    /// more. The default is 30 seconds.
    /// </summary>
    public TimeSpan WarmUp { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// To how many instances of a service a gRPC client connects at most. The default is 25.
    /// </summary>
    public int Connections { get; set; } = 25;

    /// <summary>
    /// The file with a copy of the registry, for services that are first called while the cluster is unavailable. With
    /// an empty path, the copy is only in memory. With null, which is the default, there is no copy.
    /// </summary>
    public string? LastGoodFile { get; set; }

    /// <summary>Asks whether DNS knows a name. Tests replace it.</summary>
    internal Func<string, CancellationToken, Task<bool>> IsInDns { get; set; } = LookUpAsync;

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        if (Register is { } name && !RegistryKeys.IsName(name))
        {
            throw Wrong(nameof(Register), $"\"{name}\"; {RegistryKeys.NameRule}.");
        }

        if (Advertise is { } addresses)
        {
            InstanceAddresses.Parse(addresses);
        }

        if (Zone is { } zone && string.IsNullOrWhiteSpace(zone))
        {
            throw Wrong(nameof(Zone), $"\"{zone}\"; it must be a name, or null.");
        }

        if (Weight is < 0 or > Weighting.Max)
        {
            throw Wrong(nameof(Weight), $"{Weight}; it must be from 0 to {Weighting.Max}.");
        }

        if (DrainTime < TimeSpan.Zero)
        {
            throw Wrong(nameof(DrainTime), $"\"{DrainTime}\"; it must be at least 0.");
        }

        if (WarmUp < TimeSpan.Zero)
        {
            throw Wrong(nameof(WarmUp), $"\"{WarmUp}\"; it must be at least 0.");
        }

        if (Connections < 1)
        {
            throw Wrong(nameof(Connections), $"{Connections}; it must be at least 1.");
        }
    }

    /// <summary>Creates the exception for a wrong setting.</summary>
    internal static ArgumentException Wrong(string setting, string problem) => new($"{setting} is {problem}", setting);

    private static async Task<bool> LookUpAsync(string host, CancellationToken cancellation)
    {
        Task lookup = Dns.GetHostAddressesAsync(host, cancellation);
        await lookup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return lookup.IsCompletedSuccessfully;
    }
}
