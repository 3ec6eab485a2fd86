using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Sagas.Tests;

/// <summary>An input never loses the properties of a derived class without an error or a warning.</summary>
[Trait("Level", "Slow")]
public sealed class DerivedInputTests(SharedClusters clusters) : IClassFixture<SharedClusters>, IDisposable
{
    private readonly LogLines _log = new();

    private interface IEvent;

    [Fact]
    public async Task A_value_that_would_become_an_empty_object_is_refused()
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(
            () => StartTwiceAsync<List<IEvent>>([new Paid("ann", 995)], refuses: false));
        Assert.Contains("[JsonDerivedType] to IEvent", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lost_property_is_logged_once_or_refused_on_request()
    {
        await StartTwiceAsync(new Change("ann"), refuses: true);
        await StartTwiceAsync<Change>(new Paid("ann", 995), refuses: false);
        Assert.Single(_log.All, line => line.Contains("without the property amount of Paid", StringComparison.Ordinal));
        await Assert.ThrowsAsync<ArgumentException>(() => StartTwiceAsync<Change>(new Paid("ann", 995), refuses: true));
    }

    public void Dispose() => _log.Dispose();

    private async Task StartTwiceAsync<T>(T input, bool refuses)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var program = await WebProgram.StartAsync(builder => builder.Logging.AddProvider(_log).Services
            .AddEtcdClient($"{cluster.Addresses[0]}", options =>
            {
                options.Root = $"/{Guid.NewGuid():N}";
                options.RequestTimeout = options.SessionTtl = TimeSpan.FromMinutes(2);
            })
            .AddSaga<T>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1)).RefusesPartialInput = refuses));
        await program.Services.GetRequiredService<Saga<T>>().StartAsync(input);
        await program.Services.GetRequiredService<Saga<T>>().StartAsync(input);
    }

    private record Change(string Account) : IEvent;

    private sealed record Paid(string Account, int Amount) : Change(Account);
}
