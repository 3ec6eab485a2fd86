using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.TestSupport;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: a store needs no particular region to be ready.</summary>
public sealed class RegionHealthTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-health-").FullName;
    private readonly IServiceProvider[] _services = new IServiceProvider[4];
    private readonly int[] _ports = [.. Ports.Take(4)];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_store_is_healthy_after_the_first_region_has_moved_away()
    {
        var hosts = await Task.WhenAll(Enumerable.Range(0, 4).Select(StartAsync));
        try
        {
            var store = _services[3].GetRequiredService<SampanStore>();
            var placement = store.Group<PlacementState>();
            await Poll.UntilAsync(async () => await placement.ReadAsync(state => state.Stores.Count == 4));

            await placement.ProposeAsync(new DrainStore(4, IsDraining: true));
            while (store.Raft.TryGet(RegionNumber.ToGroup(RegionNumber.First), out _))
            {
                await placement.ReadAsync(state => state.Regions.Count);
            }

            await _services[3].GetRequiredService<KeyValueStore>().PutAsync("a", "1");
            HealthReportEntry health;
            do
            {
                // On a slow machine, an election can be in progress.
                await placement.ReadAsync(state => state.Regions.Count);
                health = await CheckAsync(3);
            }
            while (health.Description?.Contains("no known leader", StringComparison.Ordinal) == true);

            Assert.True(health.Status == HealthStatus.Healthy, health.Description);
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }
    }

    private async Task<HealthReportEntry> CheckAsync(int index) =>
        (await _services[index].GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["sampan"];

    private Task<StoreHost> StartAsync(int index) => StoreHost.StartAsync(
        _folder,
        options =>
        {
            (options.Store, options.Founders) = ((ulong)index + 1, [1, 2, 3, 4]);
            (options.ElectionTimeout, options.RequestTimeout) = (TimeSpan.FromSeconds(0.5), TimeSpan.FromMinutes(2));
            for (var i = 0; i < _ports.Length; i++)
            {
                options.Stores[(ulong)i + 1] = $"127.0.0.1:{_ports[i]}";
            }
        },
        services => services.AddHealthChecks().AddSampan(),
        app => _services[index] = app.Services,
        groups: groups => groups.AddKeyValues());
}
