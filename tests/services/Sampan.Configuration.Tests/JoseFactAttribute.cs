using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Configuration.Tests;

/// <summary>A test that needs Node.js and its package jose.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class JoseFactAttribute : FactAttribute, INeedsPrograms
{
    public JoseFactAttribute() =>
        Skip = Directory.Exists(Package) ? null : "the npm package jose is not installed (eng/testing/peers does it)";

    public static string Package => Path.Combine(RepositoryRoot.Path, "artifacts", "peers", "node_modules", "jose");
}
