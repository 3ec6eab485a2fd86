using Sampan.Npgsql.Moves;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests.Proxies;

/// <summary>Purpose: the file has what a proxy needs and nothing else, and mistakes name their correction.</summary>
[Collection(Site.Name)]
public sealed class FollowTests(Site site)
{
    [Theory]
    [InlineData("db-1.example", "host=db-1.example port=5433")]
    [InlineData("10.0.0.1:6000", "host=10.0.0.1 port=6000")]
    [InlineData("[::1]:6000", "host=::1 port=6000")]
    [InlineData("fd00::1", "host=fd00::1 port=5433")]
    [InlineData("/run/postgresql", "host=/run/postgresql port=5433")]
    [InlineData("a1,a2", null)]
    [InlineData("a1:5432,a2:5432", null)]
    [InlineData("a user=admin", null)]
    [InlineData("a\n[users]", null)]
    [InlineData("a:65536", null)]
    [InlineData("", null)]
    public void An_address_is_one_host(string address, string? expected) =>
        Assert.Equal(expected, ProxyFile.SettingsOf(address, defaultPort: 5433));

    [PostgresFact]
    public async Task Maps_that_PgBouncer_cannot_use_are_rejected_and_no_password_is_written()
    {
        var map = site.NewMap();
        var document = map.Run.Document;
        var file = Path.Combine(site.Folder, $"{map.Name}.ini");
        var options = RunningFollower.OptionsOf(map.Name, FollowOptions.PgBouncer, file) with
        {
            Addresses = new Dictionary<string, string> { ["b"] = "primary.b" },
        };
        await using var follower = new RunningFollower(site.Cluster, options);
        await follower.Lines.WhenAsync($"There is no shard map {map.Name} yet");
        Assert.Null(await ChangeAsync(
            "Servers:a=Host=a;Username=shop;Password=secret", "Servers:b=Host=b1,b2;Port=5433;Password=secret",
            "Servers:c=Host=c1,c2;Password=secret", "Places:contoso=a", "Places:acme=b", "Databases:acme=Acme-Db"));
        string[] lines =
            ["[databases]", "Acme-Db = host=primary.b port=5433", $"{map.Name}_contoso = host=a port=5432"];
        Assert.Equal(lines, File.ReadLines(file).Skip(1));

        Assert.Contains("--address c=HOST:PORT", await ChangeAsync("Places:acme=b,c"), StringComparison.Ordinal);
        Assert.Contains(
            "acme is \"Acme Db\"",
            await ChangeAsync("Places:acme=b", "Databases:acme=Acme Db"),
            StringComparison.Ordinal);
        Assert.Equal(lines, File.ReadLines(file).Skip(1));
        Assert.DoesNotContain(follower.Lines.All, line => line.Contains("secret", StringComparison.Ordinal));

        // A reader of the old file is not disturbed.
        using var reader = File.OpenText(file);
        Assert.Null(await ChangeAsync("Places:acme=a", "Databases:acme=acme"));
        Assert.Contains("acme = host=a port=5432", File.ReadLines(file));
        Assert.EndsWith($"{string.Join('\n', lines)}\n", await reader.ReadToEndAsync(), StringComparison.Ordinal);

        async Task<string?> ChangeAsync(params string[] settings)
        {
            var pairs = settings.Select(setting => setting.Split('=', 2));
            await document.PublishAsync(
                [.. pairs.Select(pair => new KeyValuePair<string, string?>(document.Setting(pair[0]), pair[1]))],
                "test",
                default);
            return await follower.SettleAsync();
        }
    }

    [PostgresFact]
    public async Task A_failed_change_is_reported_and_retried()
    {
        var map = await site.CreateMapAsync();
        var folder = Path.Combine(site.Folder, map.Name);
        var options = RunningFollower.OptionsOf(map.Name, FollowOptions.Haproxy, $"{folder}/shop.map");
        await using var follower = new RunningFollower(site.Cluster, options with { Program = $"{folder}/missing" });
        Assert.StartsWith($"{options.File} cannot be written", await follower.SettleAsync(), StringComparison.Ordinal);
        Directory.CreateDirectory(folder);
        await follower.Lines.WhenAsync("missing cannot be started: No such file or directory.");
        Assert.Equal("0 a", File.ReadLines(options.File).Last());
    }

    [PostgresTheory]
    [InlineData("add --run with a script", "--format=pgbouncer", "--write=shards.ini")]
    [InlineData("a file in a folder that exists", "--format=haproxy", "--write=missing/shop.map")]
    [InlineData("a file in a folder that exists", "--format=haproxy", "--write=.")]
    [InlineData("one host", "--format=haproxy", "--write=shop.map", "--address=a=a1,a2")]
    [InlineData("from 1s to 1h", "--format=haproxy", "--write=shop.map", "--pause-timeout=30")]
    [InlineData("pgbouncer", "--format=nginx", "--write=shop.map")]
    public async Task Wrong_arguments_are_refused(string expected, params string[] arguments) =>
        Assert.Contains(expected, await site.NewMap().FailAsync("follow", arguments), StringComparison.Ordinal);
}
