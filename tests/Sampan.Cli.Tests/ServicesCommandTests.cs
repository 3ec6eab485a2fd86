using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan services</c> shows the registry, disables instances, and explains errors.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class ServicesCommandTests(SharedClusters clusters)
{
    private string _endpoint = string.Empty;

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Instances_are_shown_and_disabled(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        _endpoint = cluster.Addresses[0].Authority;
        Assert.Equal("No service is registered.\n", await RunAsync("--root", "/shown"));
        await cluster.PutAsync(
            "/shown/services/orders/10.0.0.7:80",
            """{"uris":{"http":"http://10.0.0.7:80"},"zone":"b","version":"1.4.2","state":"ready"}""");
        await cluster.PutAsync(
            "/shown/services/cart/10.0.0.8:80", """{"uris":{"http":"http://10.0.0.8:80"},"state":"draining"}""");
        var all = await RunAsync("--root", "/shown");
        Assert.Matches("│ cart +│ 10.0.0.8:80 │ draining │ +│ +│\n", all);
        Assert.Matches("│ orders +│ 10.0.0.7:80 │ ready +│ b +│ 1.4.2 +│\n", all);
        Assert.Equal(all, await RunAsync("list", "--root", "/shown"));
        Assert.DoesNotContain("cart", await RunAsync("list", "orders", "--root", "/shown"), StringComparison.Ordinal);

        string[] instance = ["orders", "10.0.0.7:80", "--root", "/shown"];
        Assert.Equal(
            "10.0.0.7:80 gets no new requests, until `sampan services enable` is called.\n",
            await RunAsync(["disable", .. instance]));
        Assert.Equal("10.0.0.7:80 is already disabled.\n", await RunAsync(["disable", .. instance]));
        Assert.Matches("│ disabled, ready +│", await RunAsync("--root", "/shown"));
        using var connection = cluster.Connect();
        var disabled = await connection.ReadAsync(EtcdRange.Prefix("/shown/disabled/"), default);
        Assert.StartsWith(
            $$"""{"author":"{{Environment.UserName}}","time":"20""",
            disabled.All["/shown/disabled/orders/10.0.0.7:80"].Text,
            StringComparison.Ordinal);

        // A disabled instance can be enabled while it does not run.
        await cluster.DeleteAsync("/shown/services/orders/10.0.0.7:80");
        Assert.Matches("│ disabled, not registered +│", await RunAsync("--root", "/shown"));
        Assert.Equal("10.0.0.7:80 gets requests again.\n", await RunAsync(["enable", .. instance]));
        Assert.Equal(
            "No instance of orders is registered. `sampan services` shows all.\n",
            await RunAsync("list", "orders", "--root", "/shown"));
        Assert.Equal(
            "10.0.0.8:80 is not disabled.\n", await RunAsync("enable", "cart", "10.0.0.8:80", "--root", "/shown"));
    }

    [Fact]
    public async Task Weights_are_set_shown_and_removed()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        await cluster.PutAsync("/w/services/pay/a:80", """{"uris":{"http":"http://a:80"},"version":"1"}""");
        Assert.Equal(
            "The weight of version 2 is 25. No such instance is ready yet.\n", await SetAsync("25", "version=2"));
        await cluster.PutAsync(
            "/w/services/pay/b:80", """{"uris":{"http":"http://b:80"},"ports":{"grpc":"http://b:81"},"version":"2"}""");
        Assert.Equal(
            "The weight of a:80 is 75. That is 75 % of the requests now.\n", await SetAsync("75", "instance=a:80"));
        var all = await RunAsync("--root", "/w");
        Assert.Matches("│ b:80 +│ ready +│ +│ 2 +│ 25 +│ grpc=81 +│\n", all);
        Assert.EndsWith(
            "pay: instance a:80 has the weight 75.\npay: version 2 has the weight 25.\n",
            all,
            StringComparison.Ordinal);
        Assert.DoesNotContain("disabled", all, StringComparison.Ordinal);

        await SetAsync("0", "version=2");
        Assert.Equal(
            "The weight of a:80 is 0. No instance of pay gets requests now.\n", await SetAsync("0", "instance=a:80"));
        Assert.Equal("The weight of version 2 is removed.\n", await SetAsync("default", "version=2"));
        Assert.Equal("No weight is set for version 2.\n", await SetAsync("default", "version=2"));

        Task<string> SetAsync(string weight, string subject) =>
            RunAsync("weight", "pay", weight, $"--{subject}", "--root", "/w");
    }

    [Theory]
    [InlineData("WEIGHT is '10001'; it must be from 0 to 10000, or default.", "weight", "one", "10001", "--version=1")]
    [InlineData("Give either --instance or --version", "weight", "one", "5")]
    [InlineData("one has no instance x; it has 10.0.0.7:80.", "weight", "one", "5", "--instance=x")]
    [InlineData("No instance of none is registered.", "weight", "none", "5", "--version=1")]
    [InlineData("orders_api has no instance x; it has 10.0.0.7:80.", "disable", "Orders_API", "x")]
    [InlineData("No instance of none is registered. `sampan services` shows all.", "disable", "none", "10.0.0.7:80")]
    [InlineData("one has no instance 10.0.0.7; it has 10.0.0.7:80.", "disable", "one", "10.0.0.7")]
    [InlineData("Required argument 'INSTANCE' miss", "disable", "one")]
    [InlineData("there is no command 'enabel'; did you mean enable?", "enabel", "one", "10.0.0.7:80")]
    [InlineData("there is no command 'carts'; did you mean `sampan services list carts`?", "carts")]
    public async Task What_is_wrong_is_explained(string sentence, params string[] arguments)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        foreach (var service in new[] { "one", "orders_api" })
        {
            await cluster.PutAsync(
                $"/sampan/services/{service}/10.0.0.7:80", """{"uris":{"http":"http://10.0.0.7:80"}}""");
        }

        var run = await CommandRun.OfAsync(
            ["services", .. arguments, "--endpoints", cluster.Addresses[0].Authority]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.StartsWith($"sampan: {sentence}", run.Error, StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["services", .. arguments, "--endpoints", _endpoint]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return run.Output;
    }
}
