using Google.Protobuf;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests.KeyValues;

/// <summary>Purpose: <c>sampan kv</c> uses the key-value store of a server.</summary>
public sealed class KvCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kv-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Keys_are_written_and_read()
    {
        await using var store = await RunningStore.StartAsync(_folder);
        var file = Path.Combine(_folder, "value");
        await File.WriteAllBytesAsync(file, [0, 1, 255]);
        Assert.StartsWith("Revision ", await RunAsync("put", "user/1", "ada"), StringComparison.Ordinal);
        await RunAsync("put", "user/2", "--file", file);
        Assert.Equal("ada", await RunAsync("get", "user/1"));
        Assert.Equal(@"\x00\x01\xff", await RunAsync("get", "user/2"));
        await RunAsync("get", "user/2", "--file", $"{file}2");
        Assert.Equal([0, 1, 255], await File.ReadAllBytesAsync($"{file}2"));
        Assert.Equal("-5", await RunAsync("add", "stock/7", "-5"));
        Assert.Equal("user/1\tada\nuser/2\t\\x00\\x01\\xff", await RunAsync("scan", "user/"));
        Assert.Equal("stock/7\nuser/1", await RunAsync("scan", "--to", "user/2", "--keys-only"));
        Assert.Equal("user/2", await RunAsync("scan", "user/", "--from", "user/2", "--keys-only"));
        Assert.Equal("stock/7", await RunAsync("scan", "stock/", "--from", "a", "--to", "z", "--keys-only"));
        Assert.Equal(string.Empty, await RunAsync("scan", "stock/", "--from", "user/1"));

        var part = await CommandRun.OfAsync("kv", "scan", "--limit", "1", "--endpoints", store.Endpoint);
        Assert.Equal(
            (0, "stock/7\t-5\n", "More keys follow; continue with --from user/1.\n"),
            (part.Code, part.Output, part.Error));

        await RunAsync("put", "stock/7", string.Empty);
        Assert.Equal(string.Empty, await RunAsync("get", "stock/7"));
        Assert.Equal("1 key deleted", await RunAsync("delete", "stock/7"));
        Assert.Equal("2 keys deleted", await RunAsync("delete", "user/", "--prefix"));
        Assert.Equal(string.Empty, await RunAsync("scan"));
        var missing = await CommandRun.OfAsync("kv", "get", "user/1", "--endpoints", store.Endpoint);
        Assert.Equal((1, "sampan: There is no key user/1.\n"), (missing.Code, missing.Error));

        async Task<string> RunAsync(params string[] command)
        {
            var run = await CommandRun.OfAsync(["kv", .. command, "--endpoints", store.Endpoint]);
            Assert.Equal((0, string.Empty), (run.Code, run.Error));
            return run.Output.TrimEnd('\n');
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Many_keys_are_written_exported_and_imported()
    {
        await using var store = await RunningStore.StartAsync(_folder);
        var file = Path.Combine(_folder, "keys.txt");
        Assert.StartsWith("Wrote 300 keys, ", await RunAsync("load", "--keys", "300", "--value-size", "50"));
        await RunAsync("put", "key", "value");
        Assert.StartsWith($"Saved {file}: 301 keys, ", await RunAsync("export", file));
        var lines = await File.ReadAllLinesAsync(file);
        Assert.Equal(("key\tvalue", "# 301 keys"), (lines[1], lines[^1]));
        Assert.Equal(301, lines[1..^2].Select(line => line.Split('\t')[1]).Distinct().Count());
        var saved = await CommandRun.OfAsync("snapshot", "save", $"{file}.db", "--endpoints", store.Endpoint);
        Assert.Contains("`sampan backup save`", saved.Error, StringComparison.Ordinal);

        await RunAsync("delete", "load/", "--prefix");
        Assert.StartsWith("Wrote 301 keys, ", await RunAsync("import", file));
        Assert.Equal(lines[1..^2], (await RunAsync("scan")).TrimEnd().Split('\n'));

        await File.WriteAllLinesAsync(file, lines[2..]);
        var damaged = await CommandRun.OfAsync("kv", "import", file, "--endpoints", store.Endpoint);
        Assert.Equal(1, damaged.Code);
        Assert.Contains("line 302 is neither", damaged.Error, StringComparison.Ordinal);

        async Task<string> RunAsync(params string[] command)
        {
            var run = await CommandRun.OfAsync(["kv", .. command, "--endpoints", store.Endpoint]);
            Assert.Equal(0, run.Code);
            return run.Output;
        }
    }

    /// <summary>A role gives access to keys of the store by those of etcd behind a prefix.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Users_need_permissions()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("a", "b");
        foreach (var name in (string[])["root", "ada"])
        {
            await store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = name, Password = "pw" });
        }

        await store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = "users" });
        await store.CallAsync<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(new()
        {
            Name = "users",
            Perm = new Permission
            {
                PermType = Permission.Types.Type.Readwrite,
                Key = ByteString.CopyFromUtf8("/sampan/kv/user/"),
                RangeEnd = ByteString.CopyFromUtf8("/sampan/kv/user0"),
            },
        });
        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "ada", Role = "users" });
        await store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());

        Assert.Equal(string.Empty, await RunAsync("ada:pw", "put", "user/1", "ada"));
        Assert.Equal(string.Empty, await RunAsync("ada:pw", "scan", "user/"));
        Assert.Equal(string.Empty, await RunAsync("ada:pw", "delete", "user/1"));
        Assert.Contains(
            "may not write the key \"order/1\"; its role needs the permission for /sampan/kv/order/1",
            await RunAsync("ada:pw", "put", "order/1", "x"),
            StringComparison.Ordinal);
        Assert.Contains("from \"a\" to \"b\"", await RunAsync("ada:pw", "scan", "a"), StringComparison.Ordinal);
        Assert.Contains("may not read", await RunAsync("ada:pw", "scan"), StringComparison.Ordinal);
        Assert.Equal(string.Empty, await RunAsync("root:pw", "scan"));
        Assert.Contains("another password", await RunAsync("ada:x", "scan", "user/"), StringComparison.Ordinal);
        Assert.Contains("give --user", await RunAsync(null, "scan", "user/"), StringComparison.Ordinal);

        var file = Path.Combine(_folder, "keys.txt");
        await File.WriteAllTextAsync(file, "user/2\tbob\t\n");
        Assert.Contains("second tab", await RunAsync("ada:pw", "import", file), StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, "user/2\tbob\n# 1 key\n");
        var import = await CommandRun.OfAsync(
            "kv", "import", file, "--user", "ada:pw", "--endpoints", store.Options.ClientEndpoints[0].ToString());
        Assert.Equal(0, import.Code);
        Assert.StartsWith("Revisions are not raised, ", import.Error, StringComparison.Ordinal);
        string[] export = ["kv", "export", "-", "--user", "ada:pw", "--endpoints", store.Options.ClientUrls[0]];
        var own = await CommandRun.OfAsync([.. export, "--prefix", "user/"]);
        Assert.Contains("user/2\tbob", own.Output, StringComparison.Ordinal);
        await AssertMemberRefusesExportAsync(store.Options.ClientUrls[0]);

        async Task<string> RunAsync(string? user, params string[] command)
        {
            var run = await CommandRun.OfAsync(
            [
                "kv", .. command, "--endpoints", store.Options.ClientEndpoints[0].ToString(),
                .. user is null ? Array.Empty<string>() : ["--user", user],
            ]);
            Assert.Equal(run.Error.Length == 0 ? 0 : 1, run.Code);
            return run.Error;
        }
    }

    [Theory]
    [InlineData("KEY is 'a\\b'; a backslash must be written as \\\\", "put", "a\\b", "x")]
    [InlineData("VALUE and --file cannot be used together", "put", "a", "x", "--file", "y")]
    [InlineData("N is 'x'; it must be a number", "add", "a", "x")]
    [InlineData("--limit is '-1'; it must be a number from 0", "scan", "--limit", "-1")]
    public async Task Wrong_argument_is_named(string expected, params string[] command)
    {
        var run = await CommandRun.OfAsync(["kv", .. command]);
        Assert.Equal(1, run.Code);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    // The command stops at its first read, so this asks the member directly.
    private static async Task AssertMemberRefusesExportAsync(string url)
    {
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [url],
            UserName = "ada",
            Password = "pw",
            RequestTimeout = TimeSpan.FromMinutes(3),
        });
        var export = client.Group(RegionNumber.ToGroup(RegionNumber.First).Value).ExportAsync("user", default);
        var refusal = await Assert.ThrowsAsync<RaftException>(() => export.AnyAsync().AsTask());
        Assert.Equal(RaftErrorCode.AccessDenied, refusal.Code);
    }
}
