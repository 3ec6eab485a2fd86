using System.Text;
using Microsoft.Extensions.Configuration;
using Sampan.Sharding.Administration;
using Sampan.TestSupport;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests how programs read a map. No test connects to a server.</summary>
public sealed class MapTests
{
    private const string Servers = """ "Servers": { "a": "Host=one", "B": "Host=two" } """;

    [Fact]
    public void The_shard_is_the_crc_32_of_the_key_modulo_the_count()
    {
        using var shop = new ShardedDataSource(
            "shop", Read($$""" "Count": 1000, {{Servers}}, "Places": { "262": " b " } """));

        // 3,421,780,262 is the check value of CRC-32.
        Assert.Equal(("262", "b"), (shop.ShardOf("123456789"), shop.ServerOf("123456789")));
        Assert.Equal(1000, shop.Shards.Count);
        Assert.Throws<ArgumentException>(() => shop.ShardOf(" "));
    }

    [Fact]
    public async Task An_unknown_tenant_fails_without_a_connection()
    {
        using var shop = new ShardedDataSource("shop", Read($$"""{{Servers}}, "Places": { "Kim": "b" } """));
        Assert.Equal(("kim", "b"), (shop.ShardOf("KIM"), shop.ServerOf("kim")));
        var failure = await Assert.ThrowsAsync<ShardNotFoundException>(
            async () => await shop.OpenConnectionAsync("\u212Aim", default));
        Assert.False(failure.IsRetryable);
        Assert.Equal(
            $"The shard map shop has no tenant \" [2J{new string('x', 193)}...\".",
            Assert.Throws<ShardNotFoundException>(() => shop.ShardOf($"\e[2J{new string('x', 5000)}")).Message);
        await Assert.ThrowsAsync<ShardNotFoundException>(async () => await shop.OpenShardAsync(0, default));
    }

    [Theory]
    [InlineData("", "There is no shard map shop.")]
    [InlineData($""" "IdleConnectionsMax": 0, {Servers}""", "IdleConnectionsMax is \"0\"; it must be a number from 1")]
    [InlineData(""" "Count": 2 """, "Shards:shop:Servers has 0 servers")]
    [InlineData($""" "Count": 0, {Servers}""", "Shards:shop:Count is \"0\"; it must be a number from 1 to 1024.")]
    [InlineData($""" "Cuont": 2, {Servers}""", "Shards:shop:Cuont is unknown")]
    [InlineData($""" "Count": 2, "MoveTimeout": 5, {Servers}""", "Shards:shop:MoveTimeout is \"5\"")]
    [InlineData(
        $$""" "Count": 2, "Places": { "1": "c" }, {{Servers}}""", "is \"c\"; it must be one of the servers a, b.")]
    [InlineData($$""" "Count": 2, "Places": { "2": "a" }, {{Servers}}""", "the shards are 0 to 1")]
    [InlineData(""" "Count": 2, "Servers": { "a": "Hots=one;Password=secret" } """, "Shards:shop:Servers:a is wrong")]
    [InlineData(""" "Count": 2, "Servers": { "a": "Host=one;Port=x" } """, "Shards:shop:Servers:a is wrong")]
    [InlineData(""" "Count": 2, "Servers": { "a": "Port=1" } """, "Shards:shop:Servers:a has no Host")]
    [InlineData(
        $$""" "Places": { "x": "a", "y": "b" }, "Databases": { "y": "shop_x" }, {{Servers}}""",
        "x and y both have the database shop_x")]
    public void A_wrong_map_names_its_mistake(string map, string message)
    {
        var failure = Assert.Throws<FormatException>(() => new ShardedDataSource("shop", Read(map)));
        Assert.Contains(message, failure.Message);
        Assert.DoesNotContain("secret", failure.ToString());
    }

    [Theory]
    [InlineData("Host=old;Database=contoso")]
    [InlineData("port=5432")]
    public void A_connection_string_for_all_servers_has_no_address(string text)
    {
        var configuration = Read($$""" "Count": 1, {{Servers}}""");
        configuration["ConnectionStrings:shop"] = text;
        var failure = Assert.Throws<FormatException>(() => new ShardedDataSource("shop", configuration));
        Assert.StartsWith("ConnectionStrings:shop has a Host", failure.Message);
    }

    [Fact]
    public void A_wrong_change_leaves_the_previous_map_in_use()
    {
        using var lines = new LogLines();
        using var logs = lines.Factory();
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
            Read($$""" "Count": 1, {{Servers}}""").AsEnumerable()).Build();
        using var shop = new ShardedDataSource("shop", configuration, loggerFactory: logs);
        (configuration["Shards:shop:Count"], configuration["Shards:shop:Places:0"]) = ("2", "b");
        configuration.Reload();
        Assert.Equal("a", shop.ServerOf("ann"));
        Assert.Contains("must never change", Assert.Single(lines.All));

        configuration["Shards:shop:Count"] = "1";
        configuration.Reload();
        Assert.Equal("b", shop.ServerOf("ann"));
    }

    [Theory]
    [InlineData("shop_003", "shop_003", "Open")]
    [InlineData("shop_003_out_mjl2x0a9z", "shop_003", "Out")]
    [InlineData("a_in_b_aborted_mjl2x0a9z", "a_in_b", "Aborted")]
    [InlineData("shop_sign_in_today", "shop_sign_in_today", "Open")]
    public void The_names_of_databases_keep_their_meaning(string name, string shard, string state)
    {
        var database = ShardDatabase.Parse("a", name);
        Assert.Equal((name, shard, state), (database.Name, database.OpenName, database.State.ToString()));
        var time = new DateTimeOffset(2026, 12, 25, 0, 0, 0, TimeSpan.Zero);
        Assert.Equal((time, "my284qo0"), (MoveId.TimeOf(MoveId.Create(time)), MoveId.Create(time)[..^1]));
    }

    private static IConfigurationRoot Read(string map) => new ConfigurationBuilder()
        .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "Shards": { "shop": { {{map}} } } }"""))).Build();
}
