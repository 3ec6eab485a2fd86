using Microsoft.Extensions.DependencyInjection;

namespace Sampan.TestClusters;

/// <summary>Adds clients whose requests also succeed on a busy computer.</summary>
public static class PatientClientExtensions
{
    /// <summary>Adds the etcd client, which repeats a failed request for a minute.</summary>
    public static IServiceCollection AddPatientEtcdClient(
        this IServiceCollection services, string endpoints, Action<EtcdClientOptions>? configure = null) =>
        services.AddEtcdClient(endpoints, options =>
        {
            options.RequestTimeout = TimeSpan.FromMinutes(1);
            configure?.Invoke(options);
        });
}
