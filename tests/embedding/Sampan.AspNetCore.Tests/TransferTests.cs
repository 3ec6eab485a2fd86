using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sampan.Robustness.Tests.Transactions;
using Sampan.TestSupport;
using static Sampan.KeyWrite;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: applications with an embedded store, and their clients, write keys of several regions.</summary>
public sealed class TransferTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-transfer-").FullName;
    private readonly IServiceProvider[] _services = new IServiceProvider[3];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_application_and_both_kinds_of_clients_transfer_between_regions()
    {
        await using var host = await StartAsync(0, [.. Ports.Take(1)]);
        using var client = TwoRegions.Connect(host.Address);
        await TwoRegions.SplitAsync(client, "m");
        var embedded = _services[0].GetRequiredService<KeyValueStore>();
        await embedded.PutAsync("a", "100");

        foreach (var store in (KeyValueStore[])[embedded, client.KeyValues()])
        {
            Assert.True((await store.WriteAsync(Add("a", -30).IfPresent().IfAtLeast(30), Add("z", 30))).Succeeded);
            Assert.Equal(1, (await store.WriteAsync(Add("z", 71), Add("a", -71).IfAtLeast(71))).FailedCondition);
            Assert.Equal(1, (await store.WriteAsync(Add("a", -1), Add("y", 1).IfPresent())).FailedCondition);
        }

        // The operations are { key: "a", update: { add: -1, if_at_least: 1 } } and { key: "z", add: 1 }.
        byte[] request = [10, 9, 10, 1, (byte)'a', 98, 4, 24, 1, 48, 2, 10, 5, 10, 1, (byte)'z', 32, 2];
        var raw = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);
        var write = new Method<byte[], byte[]>(MethodType.Unary, "sampan.v1.Kv", "Write", raw, raw);
        using var channel = GrpcChannel.ForAddress(host.Address);
        await channel.CreateCallInvoker().AsyncUnaryCall(write, host: null, default, request);

        var balances = await embedded.TransactAsync(keys => keys.GetAsync(["a", "z"]));
        Assert.Equal("39 61", string.Join(' ', balances.Select(one => one?.Value)));
    }

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "transactions")]
    public async Task A_store_is_degraded_while_its_keys_wait_for_an_unavailable_region()
    {
        int[] ports = [.. Ports.Take(3)];
        var hosts = await Task.WhenAll(Enumerable.Range(0, 3).Select(index => StartAsync(index, ports)));
        try
        {
            using var client = TwoRegions.Connect(hosts[0].Address);
            await TwoRegions.SplitAsync(client, "m", members: 3);
            await client.KeyValues().WriteAsync(Add("a", 0), Add("z", 0));
            await TwoRegions.MoveFirstAsync(client, store: 3);

            await CrashingCaller.RunAsync([hosts[0].Address], CrashingCaller.BeforeDecision, async store =>
            {
                await store.AddAsync("a", 0);
                await store.AddAsync("z", 0);
                await hosts[2].DisposeAsync();
                await store.WriteAsync(Add("a", -1), Add("z", 1));
            });

            await Poll.UntilContainsAsync("Degraded: 1 write has blocked keys", CheckAsync);
            hosts[2] = await StartAsync(2, ports);
            await Poll.UntilAsync(CheckAsync, health => !health.Contains("Degraded", StringComparison.Ordinal));
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }
    }

    private async Task<string> CheckAsync() => string.Join(
        '\n',
        from report in await Task.WhenAll(
            _services[..2].Select(one => one.GetRequiredService<HealthCheckService>().CheckHealthAsync()))
        select $"{report.Status}: {report.Entries["sampan"].Description}");

    private Task<StoreHost> StartAsync(int index, int[] ports) => StoreHost.StartAsync(
        _folder,
        options =>
        {
            (options.Store, options.RequestTimeout) = ((ulong)index + 1, TimeSpan.FromMinutes(2));
            for (var i = 0; i < ports.Length; i++)
            {
                options.Stores[(ulong)i + 1] = $"127.0.0.1:{ports[i]}";
            }

            options.Founders = [.. options.Stores.Keys];
        },
        services => services.AddHealthChecks().AddSampan(),
        app =>
        {
            _services[index] = app.Services;
            app.MapSampan().AllowAnonymous();
        },
        groups: groups => groups.AddKeyValues());
}
