using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the last commit can be released, and each file of the release works on an empty system.</summary>
[Trait("Level", "Nightly"), Trait("Part", "release")]
public sealed class ReleaseTests
{
    [ClientFact("debootstrap", "clang", "aarch64-linux-gnu-gcc")]
    public async Task The_archives_the_Debian_package_and_the_image_have_all_parts()
    {
        var version = $"{typeof(ReleaseTests).Assembly.GetName().Version?.ToString(3)}";
        var scripts = Path.Combine(RepositoryRoot.Path, "eng");

        // Both scripts check their own results, and this call fails if one of them does.
        await ChildProcess.OutputOfAsync(Path.Combine(scripts, "release"), version);
        await ChildProcess.OutputOfAsync(Path.Combine(scripts, "fresh"), "eng/packaging/test", version);
    }
}
