using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Sampan.TestClusters;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan config</c> keeps each secret hidden, and readable for each reader.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class ConfigSecretTests(SharedClusters clusters) : IAsyncLifetime
{
    private const string Plain = " correct hörse ";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-").FullName;
    private readonly string _root = $"/{Guid.NewGuid():N}";
    private string _cluster = string.Empty;

    public async Task InitializeAsync()
    {
        var endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        _cluster = $"--endpoints {endpoint} --root {_root}";
        foreach (var name in new[] { "orders", "recovery" })
        {
            using var key = RSA.Create(2048);
            await File.WriteAllTextAsync($"{_folder}/{name}.key", key.ExportPkcs8PrivateKeyPem());
            await File.WriteAllTextAsync($"{_folder}/{name}.pub", key.ExportSubjectPublicKeyInfoPem());
        }
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return Task.CompletedTask;
    }

    [Fact]
    public async Task An_import_keeps_the_secrets_that_its_file_lacks()
    {
        await RunAsync("readers add orders ~/recovery.pub", "recovery");
        await RunAsync("set orders Old=1", "Release 1");
        await SetAsync("1234"u8.ToArray(), code: 0);
        await File.WriteAllTextAsync($"{_folder}/plain.json", """{"New": 2}""");
        await RunAsync("import orders ~/plain.json", "Release 3");
        Assert.DoesNotContain("Old", await RunAsync("get orders", "New"), StringComparison.Ordinal);
        await RunAsync("get orders Pin --private-key ~/recovery.key", "1234");
    }

    [Fact]
    public async Task The_secret_of_an_item_moves_with_that_item_and_never_passes_to_another()
    {
        await RunAsync("readers add orders ~/recovery.pub", "recovery");
        await SetAsync("1234"u8.ToArray(), code: 0);
        var pin = JsonNode.Parse(await RunAsync("get orders -w json"))!["Pin"]!.ToJsonString();
        await WriteAsync($$"""{"Banks":[{"Url":"alpha"},{"Url":"beta","Key":{{pin}}}]}""");
        await RefusedAsync("import orders ~/banks.json", "Banks:1:Key has the secret of Pin.");
        await RunAsync("import orders ~/banks.json --private-key ~/recovery.key", "Release 2");
        var export = JsonNode.Parse(await RunAsync("get orders -w json"))!;

        await WriteAsync("""{"Banks":[{"Url":"beta"},{"Url":"gamma"}]}""");
        await RefusedAsync("import orders ~/banks.json", "lacks its secret Banks:1:Key");
        await WriteAsync("""{"Banks":[{"Url":"alpha"},{"Url":"beta"}]}""");
        await RunAsync("import orders ~/banks.json", "already has these values");

        export["Banks"]!.AsArray().RemoveAt(0);
        await WriteAsync(export.ToJsonString());
        await RunAsync("import orders ~/banks.json --private-key ~/recovery.key", "Release 3");
        Assert.Equal("1234\n", await RunAsync("get orders Banks:0:Key --private-key ~/recovery.key"));
        await RefusedAsync("get orders Banks:1:Key", "has no value");

        await WriteAsync("""{"Banks":[]}""");
        await RunAsync("import orders ~/banks.json", "Release 4");
        await RefusedAsync("get orders Banks:0:Key", "has no value");

        Task WriteAsync(string text) => File.WriteAllTextAsync($"{_folder}/banks.json", text);
    }

    [Fact]
    public async Task A_secret_outlasts_export_import_rollback_and_changes_of_readers()
    {
        await RefusedAsync("set orders --secret Pin", "`sampan config readers add orders orders.pub recovery.pub`");
        await RunAsync("readers add orders ~/recovery.pub", "recovery is the only reader.");
        await RunAsync("set orders Pin=old", "Release 1");
        Assert.Matches(
            "(?s)^Pin is encrypted for recovery.\nRelease 2 .*previous value of Pin as plain text",
            await SetAsync([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes($"{Plain}\r\n")], code: 0));
        await RunAsync("get orders", "│ (secret) ");
        await RunAsync("diff orders 1 2", "│ (secret) ");
        Assert.Equal("(secret)\n", await RunAsync("get orders pin"));
        Assert.Equal($"{Plain}\n", await RunAsync("get orders pin --private-key ~/recovery.key"));

        await File.WriteAllTextAsync($"{_folder}/all.json", await RunAsync("get orders -w json", "jwe:{"));
        await RunAsync("import orders ~/all.json", "already has these values");
        await RefuseMistakesAsync();

        await RunAsync("readers add orders ~/orders.pub --private-key ~/recovery.key", "orders, recovery.\nRelease 3");
        Assert.Equal("Readers of orders: orders, recovery.\n", await RunAsync("readers add orders ~/orders.pub"));
        await RefusedAsync("import orders ~/all.json", "changes that were made after the export: Pin.");
        await RefusedAsync("import orders ~/all.json --force", "Pin is not encrypted for the reader orders;");
        await RefusedAsync("rollback orders", "The reader orders cannot decrypt the secrets of release 2;");
        await RunAsync("rollback orders --private-key ~/recovery.key", "Release 4");
        Assert.Matches("│ 4 +│ main release +│ 1 .*rollback to release 2", await RunAsync("history orders"));
        await RunAsync("get orders Pin --private-key ~/orders.key", Plain);

        await RefusedAsync("readers remove orders orders --private-key ~/orders.key", "a reader that remains");
        await RunAsync("readers remove orders orders --private-key ~/recovery.key", "secrets:\n  Pin\nRelease 5");
        await RefusedAsync("get orders --private-key ~/orders.key", "it is not encrypted for the key");
        await RunAsync("rollback orders", "A removed reader can decrypt Pin");
        Assert.DoesNotContain("orders", await RunAsync("readers list orders", "recovery"), StringComparison.Ordinal);
        await (await clusters.GetAsync(ServerKind.Sampan)).PutAsync(
            $"{_root}/applied/orders/one",
            """{"releases":{"orders":1},"rejected":{"orders":{"release":6,"reason":"Pin cannot be decrypted."}}}""");
        await RunAsync("set orders A=1", "Its SecretKeyFile must be the key of a reader;", code: 1);
        await RunAsync("delete orders --force");
        await RunAsync("readers list orders", "orders has no readers.");
    }

    [Fact]
    public async Task A_terminal_does_not_show_the_value_and_wrong_input_changes_nothing()
    {
        await RunAsync("readers add orders ~/orders.pub");
        Assert.Matches("^sampan: The value of Pin is empty;", await SetAsync([(byte)'\n'], code: 1));
        Assert.Matches("is not UTF-8 text;", await SetAsync([0xFF, 0xFF], code: 1));
        Assert.Matches("a secret may have 65536 bytes.", await SetAsync(new byte[1 << 20], code: 1));

        // The question has no line break, so the shell waits for its end before it types.
        var start = new ProcessStartInfo(
            "bash",
            [
                "-ec",
                """
                mkfifo keys
                script -qec "$0" /dev/null <> keys | { read -rd :; printf 'wrong\025horsx\177e\r' > keys; cat; }
                """,
                $"'{TestedProgram.Path}' config set orders --secret Pin {_cluster}",
            ])
        {
            WorkingDirectory = _folder,
        };
        var (_, shown, error) = await ChildProcess.RunAsync(start);
        Assert.Contains("Release 1 of orders", shown + error, StringComparison.Ordinal);
        Assert.DoesNotContain("hors", shown, StringComparison.Ordinal);
        Assert.Equal("horse\n", await RunAsync("get orders Pin --private-key ~/orders.key"));
    }

    [Fact]
    public async Task The_rollback_of_a_secret_asks_in_a_terminal_and_warns_in_a_script()
    {
        await RunAsync("readers add orders ~/orders.pub");
        await SetAsync("exposed"u8.ToArray(), code: 0);
        await SetAsync("new"u8.ToArray(), code: 0);
        const string Script = """
            mkfifo keys
            script -qec "$0" /dev/null <> keys | { read -rd /; printf 'n\r' > keys; cat; }
            """;
        var (_, shown, _) = await ChildProcess.RunAsync(
            new ProcessStartInfo("bash", ["-ec", Script, $"'{TestedProgram.Path}' config rollback orders {_cluster}"])
            {
                WorkingDirectory = _folder,
            });
        Assert.Contains("Nothing was changed.", shown, StringComparison.Ordinal);
        await RunAsync("rollback orders", "warning: The rollback returns Pin to release 1.");
    }

    private async Task RefuseMistakesAsync()
    {
        File.Copy($"{_folder}/recovery.pub", $"{_folder}/copy.pub");
        File.Copy($"{_folder}/orders.pub", $"{_folder}/recovery.new");
        (string Command, string Problem)[] mistakes =
        [
            ("set orders --secret Pin=hörse", "--secret takes only a name"),
            ("set orders --secret Pin hörse", "--secret takes only a name"),
            ("set orders --secret Pin pin=hörse", "Pin is given twice;"),
            ("set orders Pin=hörse", "Pin is a secret, and plain text can replace it only after --unset;"),
            ("set orders A=jwe:hörse", "A begins with jwe:, which is reserved for secrets;"),
            ("import other ~/all.json", "Pin is a damaged secret, or was encrypted for another name or document;"),
            ("get orders --private-key ~/orders.pub", "is a public key, but the private key is needed."),
            ("get orders --key ~/orders.key", "--private-key"),
            ("readers add orders ~/orders.pub --key ~/recovery.key", "--private-key"),
            ("readers list orders --cacert ~/none.pem", "TLS is not possible"),
            ("readers list orders --user ann", "--user must be a name, a colon and a password."),
            ("readers add orders ~/orders.key", "is a private key, but a public key is needed;"),
            ("readers add orders ~/orders.pub", "give the private key of a current reader"),
            ("readers add orders ~/orders.pub --private-key ~/orders.key", "it is not encrypted for the key"),
            ("readers add orders ~/copy.pub", "copy has the same key as the reader recovery;"),
            ("readers add orders ~/recovery.new", "There is already a reader named recovery;"),
            ("readers remove orders", "See `sampan config readers remove --help`."),
            ("readers remove orders ann", "orders has no reader ann;"),
            ("readers remove orders recovery", "need at least one reader;"),
        ];
        foreach (var (command, problem) in mistakes)
        {
            await RefusedAsync(command, problem);
        }
    }

    private async Task RefusedAsync(string command, string problem) =>
        Assert.Empty(await RunAsync(command, problem, code: 1));

    // A tilde stands for the folder with the keys.
    private async Task<string> RunAsync(string command, string expected = "", int code = 0)
    {
        var run = await CommandRun.OfAsync(
            [.. $"config {command} {_cluster}".Split(' ').Select(word => word.Replace("~", _folder))]);
        Assert.True(run.Code == code && (run.Output + run.Error).Contains(expected), $"{command}: {run}");
        Assert.DoesNotContain("hörse", run.Error, StringComparison.Ordinal);
        return run.Output;
    }

    private async Task<string> SetAsync(byte[] input, int code)
    {
        await File.WriteAllBytesAsync($"{_folder}/input", input);
        var script = $"exec \"$0\" config set orders --secret Pin {_cluster} < \"$1\"";
        var run = await ChildProcess.RunAsync(
            new ProcessStartInfo("sh", ["-c", script, TestedProgram.Path, $"{_folder}/input"]));
        Assert.True(run.Code == code, run.Error);
        return run.Output + run.Error;
    }
}
