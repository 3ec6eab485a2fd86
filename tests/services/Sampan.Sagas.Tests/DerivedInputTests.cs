using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Sagas.Tests;

/// <summary>An input never loses the properties of a derived class.</summary>
[Trait("Level", "Slow")]
public sealed class DerivedInputTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private interface IEvent;

    [Fact]
    public async Task A_value_that_would_become_an_empty_object_is_refused()
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(
            () => StartAsync<List<IEvent>>([new Paid("ann", 995)]));
        Assert.Contains("[JsonDerivedType] to IEvent", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lost_property_is_refused()
    {
        await StartAsync(new Change("ann"));
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => StartAsync<Change>(new Paid("ann", 995)));
        Assert.Contains("property amount of Paid", refusal.Message, StringComparison.Ordinal);
    }

    private async Task StartAsync<T>(T input)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient($"{cluster.Addresses[0]}", options =>
            {
                options.Root = $"/{Guid.NewGuid():N}";
                options.RequestTimeout = options.SessionTtl = TimeSpan.FromMinutes(2);
            })
            .AddSaga<T>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1))));
        await program.Services.GetRequiredService<Saga<T>>().StartAsync(input);
    }

    private record Change(string Account) : IEvent;

    private sealed record Paid(string Account, int Amount) : Change(Account);
}
