using System.Diagnostics;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests;

[Trait("Level", "Slow")]
public sealed class DestructiveCommandTests : IDisposable
{
    private const string Script = """
        mkfifo keys
        script -qec "$0" /dev/null <> keys | { read -rd / question; echo "$question"; printf 'n\r' > keys; cat; }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-ask-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("topics delete orders", "Delete the topic orders with all its messages? [y")]
    [InlineData("consumers reset billing orders --to earliest", "Replace the offsets of billing in orders?")]
    [InlineData("kv delete user --prefix", "Delete all keys that begin with 'user'?")]
    [InlineData("member remove c", "Remove c for good?")]
    public async Task A_command_asks_in_a_terminal_before_it_connects(string command, string question)
    {
        var line = $"'{TestedProgram.Path}' {command} --endpoints 127.0.0.1:{Ports.Take(1)[0]}";

        var (_, shown, _) = await ChildProcess.RunAsync(
            new ProcessStartInfo("bash", ["-ec", Script, line]) { WorkingDirectory = _folder });

        Assert.Contains(question, shown, StringComparison.Ordinal);
        Assert.Contains("Nothing was changed.", shown, StringComparison.Ordinal);
    }
}
