using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.WebConsole;

/// <summary>Checks the console's JavaScript without a browser.</summary>
public sealed class ScriptTests
{
    private const string Compiler = "artifacts/peers/node_modules/typescript/bin/tsc";
    private const string Project = "src/server/Sampan.Server/WebConsole/wwwroot/jsconfig.json";

    [ClientFact("node", Compiler)]
    public async Task Its_types_are_consistent() => Assert.Empty((await ChildProcess.OutputOfAsync(
        "node", PathOf(Compiler), "--noEmit", "-p", PathOf(Project))).Trim());

    [ClientFact("node")]
    public async Task Its_functions_pass_their_tests() => Assert.Matches(
        "# pass [1-9]",
        await ChildProcess.OutputOfAsync(
            "node", "--test-reporter=tap", PathOf("tests/slow/Sampan.Clients.Tests/WebConsole/console.test.js")));

    private static string PathOf(string file) => Path.Combine(RepositoryRoot.Path, file);
}
