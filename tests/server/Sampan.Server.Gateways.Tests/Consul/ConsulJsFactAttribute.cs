using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>A test with the client for Node.js. It is skipped with a reason if that is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ConsulJsFactAttribute : FactAttribute, INeedsPrograms
{
    public ConsulJsFactAttribute() => Skip = Directory.Exists(Path.Combine(Modules, "consul"))
        ? null
        : "the npm package consul is not installed (eng/testing/peers does it)";

    /// <summary>The folder of the npm packages.</summary>
    internal static string Modules { get; } = Path.Combine(RepositoryRoot.Path, "artifacts", "peers", "node_modules");
}
