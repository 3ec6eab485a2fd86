using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;

namespace Sampan;

/// <summary>Finds the <see cref="NameScope"/> of an application.</summary>
internal static class NameScopes
{
    /// <summary>The setting with the beginning of all names of topics and consumer groups.</summary>
    public const string PrefixSetting = "SampanServices:TopicPrefix";

    /// <summary>Returns the scope. It is a service only in an application that has a cluster.</summary>
    public static NameScope Of(IServiceProvider services) => services.GetService<NameScope>() ?? Read(services);

    /// <summary>Reads the scope from the application's settings.</summary>
    public static NameScope Read(IServiceProvider services) => new(
        services.GetService<EtcdSharedSession>()?.Connection.Root ?? NameScope.DefaultRoot,
        services.GetService<IConfiguration>()?[PrefixSetting]?.Trim() ?? string.Empty,
        services.GetService<ServiceName>()?.Value);
}
