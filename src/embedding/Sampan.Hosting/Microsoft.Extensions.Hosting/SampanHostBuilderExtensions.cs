using Microsoft.Extensions.DependencyInjection;
using Sampan;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds a store to a program with a host, such as a web service.</summary>
public static class SampanHostBuilderExtensions
{
    /// <summary>
    /// Adds a store that starts before the program's services and stops after them. Its settings are the section
    /// <c>Sampan</c> of the configuration (<see cref="SampanOptions"/>). Declare the groups on the returned object;
    /// each <see cref="Group{TState}"/> is then available by dependency injection.
    /// </summary>
    /// <param name="builder">The builder of the host.</param>
    /// <param name="configure">Changes the settings after they were read from the configuration.</param>
    public static SampanGroups AddSampan(
        this IHostApplicationBuilder builder, Action<SampanOptions>? configure = null) =>
        builder.Services.AddSampan(builder.Configuration.GetSection("Sampan"), configure);
}
