using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Earlier;
using Sampan.Persistence;
using Sampan.Records;
using Sampan.Sagas.Tests.Fixture;
using Sampan.Sagas.Tests.Records;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Sagas.Tests;

/// <summary>
/// Tests that the sagas of version 0.4 move to the key-value store, and that no ID runs in both places.
/// </summary>
[Trait("Level", "Slow")]
public sealed class MigrationTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string Waiting = """
        {"format":3,"uuid":"u","steps":[{"name":"approval","check":true,"wait":"1.00:00:00"}],"input":30,
        "owner":"a-1","at":"2999-01-01T00:00:00Z"}
        """;

    private readonly string _root = $"/{Guid.NewGuid():N}";

    private string Prefix => $"{_root}/sagas/pay/";

    [Fact]
    public async Task All_formats_move_after_the_last_earlier_instance_and_none_can_follow()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        using var client = new SagaConnection(connection);
        var store = new SagaStore(new SagaKeys(_root, "pay"), client.Storage, warnings: null);
        var examples = StoredSagaTests.Examples[..7].Index().ToList();
        foreach (var (id, value) in examples)
        {
            var kind = value.Contains("\"steps\"", StringComparison.Ordinal) ? "open" : "ended";
            await cluster.PutAsync($"{Prefix}{kind}/{id}", value);
        }

        await cluster.PutAsync($"{Prefix}open/wrong", "[]");
        var lease = await connection.GrantLeaseAsync(TimeSpan.FromHours(1), default);
        var register = new EtcdTransaction().Put($"{Prefix}instances/a-1", "old", revision: 0, lease);
        Assert.True((await connection.WriteAsync(register, default)).IsApplied);
        var earlier = new EarlierRecords(connection, store.Keys);
        var before = await Task.WhenAll(examples.Select(one => earlier.ReadAsync($"{one.Index}", default)));

        Assert.Contains("0.4 still runs", await MigrateAsync(), StringComparison.Ordinal);
        await connection.WriteAsync(new EtcdTransaction().Delete(EtcdRange.Prefix($"{Prefix}instances/")), default);
        Assert.All(await Task.WhenAll(MigrateAsync(), MigrateAsync(), MigrateAsync()), Assert.Null);

        foreach (var found in before)
        {
            var expected =
                Assert.IsType<SagaRecord>(found.Record) with { Format = SagaJson.Format, Owner = string.Empty };
            Assert.Equal(
                StoredSagaTests.TextOf(expected),
                StoredSagaTests.TextOf((await store.ReadAsync(found.Id, default)).Record));
        }

        Assert.Equal((3, 4), (await store.CountOpenAsync(default), await store.CountFinishedAsync(default, default)));
        Assert.NotEqual(0UL, (await store.ReadAsync("wrong", default)).Revision);
        Assert.Equal([$"{Prefix}moved"], (await connection.ReadAsync(EtcdRange.Prefix(Prefix), default)).All.Keys);
        foreach (var key in (string[])["instances/a-2", "signals/3/approval", "requests/3", "decisions/3"])
        {
            var write = new EtcdTransaction().Put(Prefix + key, "{}", revision: 0);
            var refusal = await Assert.ThrowsAsync<EtcdException>(() => connection.WriteAsync(write, default));
            Assert.Equal(StatusCode.FailedPrecondition, refusal.Code);
        }

        Task<string?> MigrateAsync() => new SagaMigration(connection, store).TryRunAsync(default);
    }

    [Fact]
    public async Task Signals_and_requests_move_with_their_sagas_and_a_backup_still_waits_for_an_operator()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync($"{Prefix}open/restored", Waiting);
        await cluster.PutAsync($"{_root}/restored", "today");
        await cluster.PutAsync($"{Prefix}open/signaled", Waiting);
        await cluster.PutAsync($"{Prefix}signals/signaled/approval", """{"uuid":"u"}""");
        await cluster.PutAsync($"{Prefix}open/undone", Waiting);
        await cluster.PutAsync($"{Prefix}requests/undone", """{"action":"Undo","by":"ann"}""");

        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient($"{cluster.Addresses[0]}", options =>
            {
                options.Root = _root;
                options.RequestTimeout = options.SessionTtl = TimeSpan.FromMinutes(2);
            })
            .AddSaga<int>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1))));
        var saga = program.Services.GetRequiredService<Saga<int>>();

        Assert.Equal(SagaState.Succeeded, (await saga.WaitAsync("signaled"))?.State);
        Assert.Equal(SagaState.Undone, (await saga.WaitAsync("undone"))?.State);
        await Assert.ThrowsAsync<SagaConflictException>(() => saga.RunAsync(31, "signaled"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => saga.CancelAsync("restored", "asked"));
        var failing = await Poll.UntilAsync(() => saga.ListAsync(SagaSelection.Failing), page => page.Sagas.Count > 0);
        Assert.Equal("restored", Assert.Single(failing.Sagas).Id);
    }
}
