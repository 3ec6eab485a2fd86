using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;

namespace Sampan;

/// <summary>Finds the <see cref="NameScope"/> of an application.</summary>
internal static class NameScopes
{
    /// <summary>Returns the scope. It is a service only in an application that has a cluster.</summary>
    public static NameScope Of(IServiceProvider services) => services.GetService<NameScope>() ?? Read(services);

    /// <summary>Reads the scope from the application's settings.</summary>
    public static NameScope Read(IServiceProvider services) => NameScope.Of(
        services.GetService<EtcdSharedSession>()?.Connection.Root ?? NameScope.DefaultRoot,
        services.GetService<IConfiguration>()?[NameScope.PrefixSetting],
        services.GetService<ServiceName>()?.Value);
}
