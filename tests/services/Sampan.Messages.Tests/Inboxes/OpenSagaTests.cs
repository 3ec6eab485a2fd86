using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: a saga that an earlier version has left open ends through <c>MapStep</c>.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class OpenSagaTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private const string Whole = """{"customer":"ann","number":30}""";

    // The inbox has the step first as done.
    [Theory]
    [InlineData(1, "Running", Whole, SagaState.Succeeded, "40")]
    [InlineData(2, "Running", Whole, SagaState.Succeeded, "40")]
    [InlineData(3, "Running", Whole, SagaState.Succeeded, "40")]
    [InlineData(1, "Undoing", Whole, SagaState.Undone, "100")]
    [InlineData(2, "Undoing", Whole, SagaState.Undone, "100")]
    [InlineData(3, "Undoing", Whole, SagaState.Undone, "100")]
    [InlineData(1, "Undoing", """{"customer":"ann"}""", SagaState.Undoing, "70")]
    public async Task An_open_saga_ends_or_names_the_member_that_its_input_lacks(
        int format, string state, string input, SagaState end, string balance)
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        var first = new SagaCall($"{Guid.CreateVersion7()}", "first");
        await bank.CallAsync(first);
        await using var service = await WebProgram.StartAsync(
            builder => TestedBank.AddDatabase(builder.Services, bank).AddSingleton(new Scripted.Script
            {
                Code = async one =>
                {
                    await one.AddAsync(-one.Input.Number);
                    return SagaAnswer.Done;
                },
            }),
            web => web.MapStep<Order, Scripted.InConnection>("/").AllowAnonymous());
        var name = $"pay-{Guid.NewGuid():N}";
        var record = $$"""
            {"format":{{format}},"uuid":"{{first.Saga}}","state":"{{state}}","position":0,"input":{{input}},
            "steps":[{"name":"first","undo":true},{"name":"second"}],"owner":"6f2a-1",
            "at":"{{TimeProvider.System.GetUtcNow():O}}"}
            """;
        using var cluster = new dotnet_etcd.EtcdClient(
            queue.Server.Endpoint,
            configureChannelOptions: channel => channel.Credentials = Grpc.Core.ChannelCredentials.Insecure);
        await cluster.PutAsync($"/sampan/sagas/{name}/open/17", record);

        await using var shop = await MessageApp.StartAsync(queue, services => services.AddSaga<Order>(name, saga => saga
            .Post("first", service.Address, undo: service.Address).WithRetryDelays(TimeSpan.FromMilliseconds(10))
            .Post("second", service.Address)));

        var result = await Poll.UntilAsync(
            () => shop.Services.GetRequiredService<Saga<Order>>().FindAsync("17"),
            found => found is { HasEnded: true } or { Reason: not null });
        Assert.Equal((end, balance), (result?.State, await bank.ReadBalanceAsync()));
        if (end == SagaState.Undoing)
        {
            Assert.Matches("answered 400.*number", result?.Reason);
        }
    }
}
