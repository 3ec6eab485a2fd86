extern alias store;

using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Messages.Tests.Fixture;
using Sampan.TestClusters;
using KeyTransaction = store::Sampan.KeyTransaction;
using KeyValueStore = store::Sampan.KeyValueStore;
using KeyWrite = store::Sampan.KeyWrite;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: every way to send selects its topic by the same rule.</summary>
[Trait("Level", "Slow")]
public sealed class SendScopeTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly string _topic = $"pay-{Guid.NewGuid():N}";

    public static TheoryData<string, string, string?> Settings
    {
        get
        {
            var all = new TheoryData<string, string, string?>();
            foreach (var way in new[] { "write", "transaction", "transactional code", "sender", "only a client" })
            {
                foreach (var prefix in new[] { null, "", "staging-" })
                {
                    all.Add(way, "/sampan", prefix);
                    all.Add(way, "/staging", prefix);
                }
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task Another_root_sends_only_with_a_stated_prefix(string way, string root, string? prefix)
    {
        using var app = Build(root, prefix, hasConnection: way is not "only a client", services => _ = way switch
        {
            "sender" => services.AddMessageSender(),
            "transactional code" => services.AddTransactions(
                provider => provider.GetRequiredService<SampanClient>().KeyValues()),
            _ => services,
        });

        var refusal = await Record.ExceptionAsync(() => SendAsync(app, way));

        if (root is "/staging" && prefix is null)
        {
            Assert.Contains("TopicPrefix is missing", Assert.IsType<InvalidOperationException>(refusal).Message);
            Assert.Null(await StoreOf(app).GetAsync(_topic));
            return;
        }

        // This message follows the first one, so a wrong topic fails the test without a wait.
        Assert.Null(refusal);
        await StoreOf(app).WriteAsync(KeyWrite.SendWithoutPrefix(prefix + _topic, "ann", "2"));
        Assert.Equal("1", (await queue.ReadAsync(prefix + _topic, 1))[0].Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Another_root_needs_no_prefix_for_keys_a_cache_and_full_names_of_topics(bool hasConnection)
    {
        using var app = Build("/staging", prefix: null, hasConnection);
        await app.StartAsync();

        await app.Services.GetRequiredService<IDistributedCache>().SetStringAsync(_topic, "7");
        await StoreOf(app).WriteAsync(KeyWrite.Add(_topic, 1), KeyWrite.SendWithoutPrefix(_topic, "ann", "1"));

        Assert.Equal("1", (await queue.ReadAsync(_topic, 1))[0].Value);
        await app.StopAsync();
    }

    private static KeyValueStore StoreOf(IHost app) => app.Services.GetRequiredService<SampanClient>().KeyValues();

    private IHost Build(string root, string? prefix, bool hasConnection, Action<IServiceCollection>? add = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection([new("SampanServices:Kafka", queue.Server.KafkaAddress)]);
        builder.Configuration["SampanServices:Root"] = root;
        builder.Configuration["SampanServices:TopicPrefix"] = prefix;
        builder.Services.AddSampanCache().AddSampanClient(options =>
        {
            options.Addresses = [queue.Server.Endpoint];
            options.RequestTimeout = MessageApp.Limit;
        });
        if (hasConnection)
        {
            builder.Services.AddPatientEtcdClient(queue.Server.Endpoint, etcd => etcd.Root = root);
        }

        add?.Invoke(builder.Services);
        return builder.Build();
    }

    private async Task SendAsync(IHost app, string way)
    {
        switch (way)
        {
            case "sender":
                await app.Services.GetRequiredService<MessageSender>().SendAsync(_topic, 1, "ann", default);
                break;
            case "transaction":
                await StoreOf(app).TransactAsync(WriteAsync);
                break;
            case "transactional code":
                await app.Services.GetRequiredService<Transactions<KeyTransaction>>()
                    .RunAsync((KeyTransaction keys) => WriteAsync(keys));
                break;
            default:
                await StoreOf(app).WriteAsync(KeyWrite.Add(_topic, 1), KeyWrite.Send(_topic, "ann", "1"));
                break;
        }

        Task WriteAsync(KeyTransaction keys)
        {
            keys.Add(_topic, 1);
            keys.Send(_topic, "ann", "1");
            return Task.CompletedTask;
        }
    }
}
