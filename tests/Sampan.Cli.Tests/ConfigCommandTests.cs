using Microsoft.Extensions.Configuration;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan config</c> changes running programs, shows what they use, and explains errors.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class ConfigCommandTests(SharedClusters clusters) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-").FullName;
    private string _endpoint = string.Empty;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_running_program_is_changed_step_by_step(ServerKind kind)
    {
        _endpoint = (await clusters.GetAsync(kind)).Addresses[0].Authority;
        Assert.Equal(
            "Release 1 of orders is for all instances.\n", await RunAsync("set", "orders", "A=1", "Url=http://a/?b=c"));
        using var program = new ConfigurationManager();
        program.AddSampanConfiguration(_endpoint, ["orders"], options =>
        {
            options.Instance = "one";
            options.LastGoodFile = Path.Combine(_folder, "one.json");
            options.Check<Limits>("Limits");
        });
        Assert.Equal(("1", "http://a/?b=c"), (program["A"], program["Url"]));
        await Poll.UntilContainsAsync(" one ", () => RunAsync("status", "orders"));

        Assert.Equal(
            "Release 2 of orders is for instance=two. See `sampan config status orders`.\n",
            await RunAsync("set", "orders", "A=2", "--label", "instance=two", "--note", "try it"));
        Assert.Contains(
            "Main release: 1. Rollout: release 2 for instance=two.\n", await RunAsync("status", "orders"),
            StringComparison.Ordinal);
        Assert.Equal(
            "Release 2 of orders is for 50 %.\n", await RunAsync("set", "orders", "--percent", "50", "--label", "*"));
        Assert.Equal(
            "Release 2 of orders is for all instances; 1 of 1 use it.\n", await RunAsync("promote", "orders"));
        Assert.Equal("2", program["A"]);

        Assert.Matches("│ A +│ 1 +│ 2 +│", await RunAsync("diff", "orders", "1", "2"));
        Assert.Matches("│ 2 +│ main release +│ 1 +│ .* │ try it +│", await RunAsync("history", "orders"));
        Assert.Equal(
            "Release 1 of orders is for all instances; 1 of 1 use it.\n", await RunAsync("rollback", "orders"));
        Assert.Equal("1", program["A"]);
        Assert.Equal("1\n", await RunAsync("get", "orders", "a"));
        Assert.Equal("2\n", await RunAsync("show", "orders", "A", "--release", "2"));
        Assert.Equal("orders already has these values.\n", await RunAsync("set", "orders", "A=1"));
        Assert.Equal("orders already has these values.\n", await RunAsync("set", "orders", " A = 1"));
        await RunAsync("set", "orders", "--unset", "Url");
        Assert.DoesNotContain("Url", await RunAsync("get", "orders"), StringComparison.Ordinal);

        var refused = await CommandRun.OfAsync("config", "set", "orders", "Limits:Max=x", "--endpoints", _endpoint);
        Assert.Equal((1, "Release 4 of orders is for all instances; 0 of 1 use it.\n"), (refused.Code, refused.Output));
        Assert.Contains("one has rejected", refused.Error, StringComparison.Ordinal);
        Assert.Contains("Limits:Max: x", refused.Error, StringComparison.Ordinal);
        Assert.Contains("sampan config rollback orders", refused.Error, StringComparison.Ordinal);
    }

    /// <summary>There is no release to which `rollback` could return.</summary>
    [Fact]
    public async Task A_rejected_first_release_is_corrected()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        await cluster.PutAsync(
            "/first/applied/web/one", """{"releases":{"web":0},"rejected":{"web":{"release":1,"reason":"No."}}}""");
        var run = await CommandRun.OfAsync("config", "set", "web", "A=x", "--root", "/first", "--endpoints", _endpoint);
        Assert.Equal(
            (1, "sampan: one has rejected the release: No. `sampan config set web NAME=VALUE` corrects it.\n"),
            (run.Code, run.Error));
    }

    [Theory]
    [InlineData("changed", "Payouts=off", "Payouts")]
    [InlineData("added", "Limit=5", "Limit")]
    [InlineData("removed", "--unset=Payouts", "Payouts")]
    [InlineData("both", "Bank=third", "Bank")]
    [InlineData("agreed", "Bank=second", null)]
    public async Task An_import_undoes_no_change_after_its_export(string name, string change, string? undone)
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        await RunAsync("set", name, "Payouts=on", "Bank=first");
        var export = await RunAsync("get", name, "-w", "json");
        Assert.Contains($"\"$release\": \"{name}/1/46bfd4a0/", export, StringComparison.Ordinal);
        var path = Path.Combine(_folder, "export.json");
        await File.WriteAllTextAsync(path, export.Replace("first", "second", StringComparison.Ordinal));
        await RunAsync("set", name, change);
        var before = await RunAsync("get", name);

        var run = await CommandRun.OfAsync("config", "import", name, path, "--endpoints", _endpoint);

        Assert.Equal(undone is null ? 0 : 1, run.Code);
        Assert.Equal(undone is not null, run.Error.Contains($"the export: {undone}. ", StringComparison.Ordinal));
        Assert.Equal(before, await RunAsync("get", name));

        // Another document, the same name in another environment, and the override.
        await RunAsync("set", name, "Other=1", "--root", "/other");
        foreach (var target in new string[][] { [$"{name}-copy"], [name, "--root", "/other"], [name, "--force"] })
        {
            await RunAsync(["import", target[0], path, .. target[1..]]);
        }

        var values = WithoutOrigin(await RunAsync("get", name, "-w", "json"));
        Assert.Equal(
            """{"Bank":"second","Payouts":"on"}""", string.Concat(values.Where(one => !char.IsWhiteSpace(one))));
    }

    [Fact]
    public async Task An_export_has_the_shape_of_the_import_also_after_a_later_change()
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        var path = Path.Combine(_folder, "nested.json");
        await File.WriteAllTextAsync(path, """{"Pay":{"Retries":3,"Hosts":["a"]}}""");
        await RunAsync("import", "nested", path);
        await RunAsync("set", "nested", "Pay:Retries=4");

        var export = await RunAsync("get", "nested", "-w", "json");

        var compact = string.Concat(export.Where(one => !char.IsWhiteSpace(one)));
        Assert.StartsWith("""{"Pay":{"Retries":4,"Hosts":["a"]},"$release":""", compact, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_is_imported_again_and_again_but_that_of_a_colleague_is_refused()
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        await RunAsync("set", "twice", "Bank=first");
        var (own, other) = (Path.Combine(_folder, "own.json"), Path.Combine(_folder, "other.json"));
        var export = await RunAsync("get", "twice", "-w", "json");
        await File.WriteAllTextAsync(other, await RunAsync("get", "twice", "-w", "json"));
        foreach (var bank in new[] { "second", "third" })
        {
            await File.WriteAllTextAsync(own, export.Replace("first", bank, StringComparison.Ordinal));
            await RunAsync("import", "twice", own);
        }

        Assert.Equal(1, (await CommandRun.OfAsync("config", "import", "twice", other, "--endpoints", _endpoint)).Code);
        Assert.Equal("third\n", await RunAsync("get", "twice", "Bank"));
    }

    [Fact]
    public async Task A_file_is_imported_as_programs_read_it()
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        var path = Path.Combine(_folder, "appsettings.json");
        await File.WriteAllTextAsync(
            path,
            "\uFEFF{\r\n  // slow bank\r\n"
            + "  \"Payments\": { \"Timeout\": \"00:00:05\", \"Banks\": [ \"a\", \"b\", ] },\r\n}\r\n");
        await RunAsync("set", "file", "Old=1");
        await RunAsync("import", "file", path);
        var values = await RunAsync("get", "file");
        Assert.Matches("│ Payments:Banks:1 +│ b +│", values);
        Assert.Matches("│ Payments:Timeout +│ 00:00:05 +│", values);
        Assert.DoesNotContain("Old", values, StringComparison.Ordinal);

        await File.WriteAllTextAsync(path, "{\n  \"a\": 1\n  \"b\": 2\n}");
        var run = await CommandRun.OfAsync("config", "import", "file", path, "--endpoints", _endpoint);
        Assert.Equal(1, run.Code);
        Assert.StartsWith(
            $"sampan: {path}, line 3, column 3: '\"' is invalid after a value", run.Error, StringComparison.Ordinal);
        Assert.Equal("b\n", await RunAsync("get", "file", "Payments:Banks:1"));
    }

    [Fact]
    public async Task Values_are_exported_edited_and_imported()
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        await RunAsync("set", "edited", "Payments:Timeout=00:00:05", "Payments:Bank=Zürich <1>", "Empty=");
        var exported = await RunAsync("get", "edited", "-w", "json");
        Assert.Equal(
            """
            {
              "Empty": "",
              "Payments:Bank": "Zürich <1>",
              "Payments:Timeout": "00:00:05"
            }

            """,
            WithoutOrigin(exported));
        Assert.Equal("{\n  \"Empty\": \"\"\n}\n", await RunAsync("get", "edited", "empty", "-w", "json"));

        var path = Path.Combine(_folder, "edited.json");
        await File.WriteAllTextAsync(path, exported);
        Assert.Equal("edited already has these values.\n", await RunAsync("import", "edited", path));
        await File.WriteAllTextAsync(path, exported.Replace("05", "09", StringComparison.Ordinal));
        await RunAsync("import", "edited", path);
        Assert.Equal("00:00:09\n", await RunAsync("get", "edited", "Payments:Timeout"));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task All_documents_are_listed(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        _endpoint = cluster.Addresses[0].Authority;
        Assert.Equal(
            "There are no documents yet. `sampan config set orders Price=12` creates one.\n",
            await RunAsync("list", "--root", "/listed"));
        Assert.Equal(
            "list-a has no release yet. `sampan config list` shows all documents.\n",
            await RunAsync("get", "list-a", "--root", "/listed"));
        await RunAsync("set", "list", "A=1", "--root", "/listed");
        await RunAsync("set", "list", "A=2", "--root", "/listed");
        await RunAsync("set", "list-a", "A=1", "--percent", "10", "--root", "/listed");
        await cluster.PutAsync("/listed/applied/web/one", """{"releases":{"list":2,"web":0},"rejected":{}}""");
        var list = await RunAsync("list", "--root", "/listed");
        Assert.Matches("│ list +│ 2 +│ +│ 1 +│ 0 +│\n", list);
        Assert.Matches("│ list-a +│ \\(none\\) +│ 1 for 10 % +│ 0 +│ 0 +│\n", list);
        Assert.Matches("│ web +│ \\(none\\) +│ +│ 1 +│ 0 +│\n", list);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_document_is_deleted_unless_instances_use_it(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        _endpoint = cluster.Addresses[0].Authority;
        await RunAsync("set", "gone", "A=1", "--root", "/gone");
        await RunAsync("set", "gone", "A=2", "--root", "/gone");
        await RunAsync("set", "gone-not", "A=1", "--root", "/gone");
        await cluster.PutAsync("/gone/applied/web/one", """{"releases":{"gone":2},"rejected":{}}""");
        await cluster.PutAsync("/gone/applied/web/two", """{"releases":{"gone-not":0},"rejected":{}}""");
        var refused = await CommandRun.OfAsync(
            "config", "delete", "gone", "--root", "/gone", "--endpoints", _endpoint);
        Assert.Equal(
            (
                1,
                "sampan: one uses gone. Use --force to delete it anyway; running instances then continue without its "
                + "values.\n"),
            (refused.Code, refused.Error));
        Assert.Equal("2\n", await RunAsync("get", "gone", "A", "--root", "/gone"));

        Assert.Equal(
            "gone and its releases are deleted.\n", await RunAsync("delete", "gone", "--force", "--root", "/gone"));
        Assert.Equal("gone has no releases.\n", await RunAsync("history", "gone", "--root", "/gone"));
        Assert.Equal("1\n", await RunAsync("get", "gone-not", "A", "--root", "/gone"));
        await RunAsync("delete", "gone-not", "--root", "/gone");
        Assert.Matches("│ gone-not +│ \\(none\\) +│", await RunAsync("list", "--root", "/gone"));
    }

    [Fact]
    public async Task A_name_in_the_notation_of_environment_variables_is_noticed()
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        Assert.StartsWith(
            "Payments__Timeout is not in a section: only environment variables replace __ with a colon. You probably "
            + "mean Payments:Timeout.\nRelease 1 of",
            await RunAsync("set", "underscores", "Payments__Timeout=5"),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("DOCUMENT is 'Orders_API'; it must have only a to z, 0 to 9", "set", "Orders_API", "a=1")]
    [InlineData("'Timeout' is not NAME=VALUE; write a name, an equals sign and a value.", "set", "none", "Timeout")]
    [InlineData("'a::b=1' is not NAME=VALUE;", "set", "none", "a::b=1")]
    [InlineData("Nothing to change: write a value, as in `sampan config set none Payments", "set", "none")]
    [InlineData("--percent is '0'; it must be a number from 1 to 100.", "set", "none", "a=1", "--percent", "0")]
    [InlineData("'zone' is not a label; write a name", "set", "none", "a=1", "--label", "zone")]
    [InlineData("none has no value x.", "set", "none", "--unset", "x")]
    [InlineData("No release of none is being rolled out.", "promote", "none")]
    [InlineData("none has no main release.", "rollback", "none")]
    [InlineData("none has no release 7. `sampan config history none` shows its releases.", "diff", "none", "7", "8")]
    [InlineData("none has no release yet. `sampan config list` shows all documents.", "get", "none", "a")]
    [InlineData("none does not exist. `sampan config list` shows all documents.", "delete", "none")]
    [InlineData("nowhere.json cannot be read: ", "import", "none", "nowhere.json")]
    [InlineData("--root is 'x'; it must be a prefix like /sampan.", "get", "none", "--root", "x")]
    public async Task What_is_wrong_is_explained(string sentence, params string[] arguments)
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        var run = await CommandRun.OfAsync(["config", .. arguments, "--endpoints", _endpoint]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.StartsWith($"sampan: {sentence}", run.Error, StringComparison.Ordinal);
    }

    private static string WithoutOrigin(string export) =>
        string.Join('\n', export.Split('\n').Where(line => !line.Contains("$release", StringComparison.Ordinal)));

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["config", .. arguments, "--endpoints", _endpoint]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return run.Output;
    }

    private sealed class Limits
    {
        public int Max { get; set; }
    }
}
