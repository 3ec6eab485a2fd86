using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Messages.Tests.Fixture;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>A web service with a cluster and transactional code. Its topics have a prefix of their own.</summary>
internal sealed class ClusterBank(SharedQueue queue, Bank bank) : IAsyncDisposable
{
    private WebProgram? _program;

    public Scripted.Script Script { get; } = new();

    public LogLines Log { get; } = new();

    public string Prefix { get; init; } = $"{Guid.NewGuid():N}-";

    public Action<SampanTransactionOptions>? Configure { get; init; }

    public IServiceProvider Services => _program!.Services;

    public string Address => _program!.Address;

    public async Task StartAsync(Action<IServiceCollection>? add = null, Action<WebApplication>? map = null) =>
        _program = await WebProgram.StartAsync(
            builder =>
            {
                builder.Configuration["SampanServices:Kafka"] = queue.Server.KafkaAddress;
                builder.Configuration["SampanServices:TopicPrefix"] = Prefix;
                builder.Logging.AddProvider(Log);
                builder.Services.AddPatientEtcdClient(queue.Server.Endpoint, etcd => etcd.Root = $"/{Prefix}");
                TestedBank.AddDatabase(builder.Services, bank, Configure)
                    .AddSingleton(Script).AddSingleton(new ServiceName("bank"));
                add?.Invoke(builder.Services);
            },
            map);

    public Task RequestAsync(Func<Scripted, Task> code) => TestedBank.RequestAsync(Services, bank, code);

    public async Task<List<string?>> ReadAsync(string topic, int count) =>
        [.. (await queue.ReadAsync(Prefix + topic, count)).Select(message => message.Value)];

    public Task UntilEmptyAsync() =>
        Poll.UntilAsync(async () => await bank.ReadAsync("select count(*) from sampan_outbox") is "0");

    public ValueTask DisposeAsync() => _program?.DisposeAsync() ?? ValueTask.CompletedTask;
}
