using System.Diagnostics;
using System.Security;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.Samples.Tests;

/// <summary>
/// Purpose: the commands and examples of the README work as shown. They run with a home directory and a network of
/// their own, on the existing build of the solution. <c>eng/fresh</c> also covers their builds.
/// </summary>
public sealed class ReadmeTests(ITestOutputHelper log) : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("sampan-readme-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [ClientFact("unshare", "ip", "curl")]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public async Task The_commands_of_the_README_work()
    {
        // Without a network, the packages of other projects come from those that the build has downloaded.
        await File.WriteAllTextAsync(
            Path.Combine(Directory.CreateDirectory($"{_home}/.nuget/NuGet").FullName, "NuGet.Config"),
            $"""
            <configuration>
              <packageSources><clear /><add key="built" value="{LinkForeignPackages()}" /></packageSources>
            </configuration>
            """);
        string[] user = Environment.IsPrivilegedProcess ? [] : ["--map-root-user"];
        const string Script = "ip link set lo up && exec env --default-signal=INT eng/testing/readme prebuilt";
        var start = new ProcessStartInfo("unshare", [.. user, "--net", "sh", "-c", Script])
        {
            WorkingDirectory = RepositoryRoot.Path,
            Environment =
            {
                ["HOME"] = _home,
                ["DOTNET_CLI_HOME"] = _home,
                ["NUGET_PACKAGES"] = $"{_home}/.nuget/packages",
                ["NUGET_CERT_REVOCATION_MODE"] = "offline",
                ["MSBUILDDISABLENODEREUSE"] = "1",
            },
        };
        var (code, output, errors) = await ChildProcess.RunAsync(start);
        log.WriteLine(output);
        Assert.True(code == 0, output + errors);
        Assert.Contains("The total is 1,000,000.", output, StringComparison.Ordinal);
    }

    // The machine can also have Sampan's packages of an earlier build, with the same version.
    private string LinkForeignPackages()
    {
        var source = Directory.CreateDirectory($"{_home}/source").FullName;
        foreach (var package in new DirectoryInfo(SamplePackages.GlobalPackages).GetDirectories())
        {
            if (!package.Name.StartsWith("sampan", StringComparison.Ordinal))
            {
                Directory.CreateSymbolicLink(Path.Combine(source, package.Name), package.FullName);
            }
        }

        return SecurityElement.Escape(source);
    }
}
