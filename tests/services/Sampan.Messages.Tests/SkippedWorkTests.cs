using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: work that an inbox or an older saga skips is refused or reported.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class SkippedWorkTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly string _name = $"pay-{Guid.NewGuid():N}";

    [Theory]
    [OnDatabases]
    public async Task A_request_can_use_several_inboxes_but_each_only_once_also_in_a_retry(Access access)
    {
        var (bank, other) = (await databases.CreateAsync(access), await databases.CreateAsync(access));
        using var settings = new ConfigurationManager { ["SampanServices:Defaults"] = "0.3" };
        await using var services = new ServiceCollection().AddSingleton<IConfiguration>(settings)
            .BuildServiceProvider();
        var key = Bank.NewCall().Key;
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var request = new DefaultHttpContext { RequestServices = services };
            request.Request.Headers[SagaCall.HeaderName] = key;
            await bank.CallAsync(await SagaCall.BindAsync(request));
            await other.CallAsync(await SagaCall.BindAsync(request));

            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
                async () => await bank.CallAsync(await SagaCall.BindAsync(request)));

            Assert.Contains("called twice", refusal.Message);
        }
    }

    [Theory]
    [InlineData("0.2")]
    [InlineData("0.3")]
    public async Task A_second_call_of_a_handler_is_logged_or_becomes_a_dead_letter(string defaults)
    {
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = Limit });
        await using var app = await StartAsync(
            queue,
            services => services.AddMessageHandler<Order, Handler>(_name).RetryAfter(TimeSpan.FromMilliseconds(200)),
            async (message, _) =>
            {
                await message.RunOnceAsync(client.KeyValues(), _ => Task.CompletedTask);
                await message.RunOnceAsync(client.KeyValues(), _ => Task.CompletedTask);
            },
            defaults: defaults);

        await app.SendAsync(_name, "ann", 1);

        if (defaults is "0.3")
        {
            var error = (await queue.ReadAsync($"{_name}.shop.dead", 1))[0].Headers.GetLastBytes("sampan-error");
            Assert.Contains("called twice", Encoding.UTF8.GetString(error));
        }
        else
        {
            await app.HandledAsync(1);
            Assert.Single(app.Log.All, line => line.Contains("called twice"));
        }
    }

    [Fact]
    public async Task A_new_version_names_the_added_steps_that_an_open_saga_skips()
    {
        var day = TimeSpan.FromDays(1);
        await using (var old = await StartAsync(queue, one => one.AddSaga<int>(_name, saga => saga.WaitFor("a", day))))
        {
            await old.Services.GetRequiredService<Saga<int>>().StartAsync(900, "17");
        }

        await using var app = await StartAsync(queue, services => services.AddSaga<int>(_name, saga => saga
            .WaitFor("a", day)
            .WaitFor("manager", day).When(amount => amount > 500)
            .WaitFor("board", day).When(amount => amount > 5000)
            .WaitFor("audit", day)));

        Assert.EndsWith("skips them: manager, audit", (await app.Log.WhenAsync("17 began before")).TrimEnd());
    }
}
