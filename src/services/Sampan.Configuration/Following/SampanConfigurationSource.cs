using Microsoft.Extensions.Configuration;
using Sampan.Io;

namespace Sampan.Following;

/// <summary>Creates the provider, also when the configuration is built again.</summary>
internal sealed class SampanConfigurationSource(SampanConfigurationOptions options, TimeProvider? time = null)
    : IConfigurationSource
{
    /// <summary>The settings.</summary>
    public SampanConfigurationOptions Options => options;

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder) => new SampanConfigurationProvider(
        options, builder as IConfigurationRoot, builder.Sources.IndexOf(this), time ?? new BootTimeProvider());
}
