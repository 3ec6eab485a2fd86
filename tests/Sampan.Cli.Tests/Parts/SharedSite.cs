using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quartz;
using Sampan.AspNetCore.Tests;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests.Parts;

/// <summary>
/// The shared cluster of the quick level: one real member, and one service that uses every part. Their time limits are
/// so long that the speed of the machine does not matter.
/// </summary>
public sealed class SharedSite : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-parts-").FullName;
    private WebApplication? _service;

    // An only member leads at once, so the election timeout only extends the time limit of its requests.
    public SharedSite() => Member = new TestStore(TestStore.OptionsOf(
        1, _folder, ("election-timeout", "60s"), ("listen-kafka-address", $"127.0.0.1:{Ports.Take(1)[0]}"))[0]);

    public TestStore Member { get; }

    public IServiceProvider Services => _service?.Services ?? throw new InvalidOperationException("no service runs");

    /// <summary>The file with the public key of the service.</summary>
    public string ReaderFile => Path.Combine(_folder, "reader.pub");

    /// <summary>Completes with the first message that the handler receives.</summary>
    internal TaskCompletionSource<Order> Handled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the name of the first trigger that fires.</summary>
    internal TaskCompletionSource<string> Fired { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private string Endpoint => Member.Options.ClientUrls[0];

    public async Task InitializeAsync()
    {
        await Member.Server.StartAsync(CancellationToken.None);
        await Member.Server.Published;
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync(ReaderFile, key.ExportSubjectPublicKeyInfoPem());
        await File.WriteAllTextAsync($"{_folder}/reader.key", key.ExportPkcs8PrivateKeyPem());

        _service = BuildService();
        _service.MapPost("/pay", (SagaCall call, Order order, Transactions<KeyTransaction> transactions) =>
            transactions.RunAsync(call, (KeyTransaction keys) =>
            {
                keys.Add("paid", order.Amount);
                return Task.FromResult(SagaAnswer.Done);
            }));
        await _service.StartAsync();
    }

    public T Get<T>()
        where T : notnull => Services.GetRequiredService<T>();

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public Task<string> RunAsync(params string[] arguments) =>
        SucceedAsync(() => CommandRun.OfAsync([.. arguments, "--endpoints", Endpoint]));

    /// <summary>Sets a secret of the service. The CLI reads it from its input, so it needs a process.</summary>
    public Task SetSecretAsync(string name, string value) => SucceedAsync(async () =>
    {
        string[] arguments = ["config", "set", "shop", "--secret", name, "--endpoints", Endpoint];
        var (code, output, error) =
            await ChildProcess.RunAsync(new ProcessStartInfo(TestedProgram.Path, arguments), value);
        return new CommandRun(code, output, error);
    });

    public async Task DisposeAsync()
    {
        if (_service is not null)
        {
            await _service.StopAsync();
            await _service.DisposeAsync();
        }

        await Member.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    // The time limits of the CLI are fixed, so a command that exceeds one runs again. Any other failure is final.
    private static async Task<string> SucceedAsync(Func<Task<CommandRun>> command)
    {
        string[] late = [" within ", " in time", "timed out", "deadline"];
        var run = await Poll.UntilAsync(
            command,
            one => one.Code == 0 || !late.Any(text => one.Error.Contains(text, StringComparison.OrdinalIgnoreCase)));
        Assert.True(run.Code == 0, run.ToString());
        return run.Output;
    }

    private WebApplication BuildService()
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            "--urls=http://127.0.0.1:0", "--shutdownTimeoutSeconds=300", "--hostBuilder:reloadConfigOnChange=false",
            $"--SampanServices:Endpoints={Endpoint}", "--SampanServices:StartTimeout=00:01:00",
            "--SampanServices:SessionTtl=00:05:00", "--SampanServices:DrainTime=00:00:00",
            $"--SampanServices:Kafka={Member.Options.KafkaEndpoint}",
            $"--SampanServices:LastGoodFile={_folder}/last-good.json",
            $"--SampanServices:SecretKeyFile={_folder}/reader.key",
            $"--Sampan:DataPath={_folder}/embedded", "--Sampan:RequestTimeout=5m", "--Quotas:calls:PerSecond=100",
            "--environment=Development",
        ]);
        builder.Logging.ClearProviders();
        builder.AddSampanServices("shop");
        builder.AddSampan().AddGroup<Counter>(1).Command<Counter.Add>("add");

        var (services, limit) = (builder.Services.AddSingleton(this), TimeSpan.FromMinutes(5));
        services.AddSampanClient(client => (client.Addresses, client.RequestTimeout) = ([Endpoint], limit));
        services.AddTransactions(provider => provider.GetRequiredService<SampanClient>().KeyValues());
        services.AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
        services.AddSaga<Order>("order", saga => saga.Post("pay", "http://shop/pay").TimeLimit = limit);
        services.ConfigureMessageSender(producer => producer.MessageTimeoutMs = (int)limit.TotalMilliseconds);
        services.AddMessageHandler<Order, Packing>("orders");
        services.AddQuartzHostedService().AddQuartz(quartz =>
        {
            quartz.UseSampanStore();
            quartz.ScheduleJob<Report>(trigger => trigger.WithIdentity("report").StartNow());
        });
        return builder.Build();
    }

    internal sealed record Order(int Amount);

    private sealed class Packing(SharedSite site) : IMessageHandler<Order>
    {
        public Task HandleAsync(ReceivedMessage<Order> message, CancellationToken cancellation) =>
            Task.FromResult(site.Handled.TrySetResult(message.Value));
    }

    private sealed class Report(SharedSite site) : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            site.Fired.TrySetResult(context.Trigger.Key.Name);
            return ValueTask.CompletedTask;
        }
    }
}
