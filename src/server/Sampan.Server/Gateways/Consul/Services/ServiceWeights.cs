namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>How many requests an instance gets, compared with others. DNS clients use it.</summary>
/// <param name="Passing">While all checks pass.</param>
/// <param name="Warning">While a check has the state <see cref="CheckStatus.Warning"/>.</param>
internal sealed record ServiceWeights(int Passing, int Warning)
{
    /// <summary>The largest weight in a DNS record.</summary>
    public const int Max = ushort.MaxValue;

    /// <summary>The weights of a service that has not set them.</summary>
    public static ServiceWeights Default { get; } = new(1, 1);
}
