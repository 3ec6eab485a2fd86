using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;
using Sampan.Messages.Tests;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Work that a stop waits for can still use all services, also those that were registered later.</summary>
[Trait("Level", "Slow")]
public sealed class RunningWorkTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private static readonly JobKey _job = new("invoices");

    private readonly string _name = $"n{Guid.NewGuid():N}";
    private readonly Work _work = new();
    private readonly Neighbor _neighbor = new();

    [Theory]
    [InlineData("job")]
    [InlineData("handler")]
    public async Task Jobs_and_handlers_end_before_any_service_stops(string kind)
    {
        using var host = await StartAsync(services =>
        {
            if (kind is "handler")
            {
                services.AddMessageHandler<string, Work>(_name);
            }

            AddJobs(services).AddSaga<Bill>(_name, saga => saga.Step<Pay>("pay"));
            AddQuota(services).AddHostedService(_ => _neighbor);
        });
        var scheduler = await SchedulerOf(host);
        await (kind is "job"
            ? scheduler.TriggerJob(_job).AsTask()
            : host.Services.GetRequiredService<MessageSender>().SendAsync(_name, "mail", "key", default));

        await StopDuringAsync(host, Task.CompletedTask, async () =>
        {
            Assert.False(_neighbor.Stopped.Task.IsCompleted);
            var bill = await host.Services.GetRequiredService<Saga<Bill>>().RunAsync(new Bill(1), default);
            Assert.Equal(SagaState.Succeeded, bill.State);
            Assert.True(await TakeAsync(host));
            await scheduler.ScheduleJob(
                TriggerBuilder.Create().ForJob(_job).StartAt(TimeProvider.System.GetUtcNow().AddDays(1)).Build());
        });

        Assert.True(_neighbor.Stopped.Task.IsCompleted);
    }

    [Fact]
    public async Task A_step_of_a_saga_keeps_its_quota()
    {
        using var host = await StartAsync(services => AddQuota(
            services.AddSaga<Bill>(_name, saga => saga.Step<Work>("pay")).AddHostedService(_ => _neighbor)));
        await host.Services.GetRequiredService<Saga<Bill>>().StartAsync(new Bill(1), default);

        await StopDuringAsync(host, _neighbor.Stopped.Task, async () => Assert.True(await TakeAsync(host)));
    }

    [Theory]
    [InlineData(false, ShutdownJobInterruption.WhenNotWaitingForJobs)]
    [InlineData(true, ShutdownJobInterruption.WhenWaitingForJobs)]
    [InlineData(true, ShutdownJobInterruption.Always)]
    public async Task A_stop_still_interrupts_jobs_if_the_application_says_so(bool waits, ShutdownJobInterruption when)
    {
        using var host = await StartAsync(services => AddQuota(AddJobs(services))
            .Configure<QuartzHostedServiceOptions>(hosted => hosted.WaitForJobsToComplete = waits)
            .Configure<QuartzSchedulerOptions>(scheduler => scheduler.ShutdownJobInterruption = when));
        await (await SchedulerOf(host)).TriggerJob(_job);
        var canceled = await _work.Began.Task;

        await host.StopAsync().WaitAsync(MessageApp.Limit, TimeProvider.System);

        Assert.True(canceled.IsCancellationRequested);
    }

    private static ValueTask<IScheduler> SchedulerOf(IHost host) =>
        host.Services.GetRequiredService<ISchedulerFactory>().GetScheduler();

    private IServiceCollection AddJobs(IServiceCollection services) => services.AddQuartz(quartz =>
    {
        quartz.ConfigureScheduler(scheduler => scheduler.InstanceName = _name);
        quartz.UseSampanStore().AddJob<Work>(job => job.WithIdentity(_job).StoreDurably());
    }).AddQuartzHostedService();

    private IServiceCollection AddQuota(IServiceCollection services) => services.AddSampanQuotas(
        new ConfigurationBuilder().AddInMemoryCollection([new($"{_name}:PerSecond", "1000")]).Build());

    private async Task<bool> TakeAsync(IHost host) =>
        (await host.Services.GetRequiredKeyedService<QuotaRateLimiter>(_name).AcquireAsync()).IsAcquired;

    private async Task<IHost> StartAsync(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection([new("SampanServices:Kafka", queue.Server.KafkaAddress)]);
        builder.Services.AddPatientEtcdClient(queue.Server.Endpoint, etcd => etcd.SessionTtl = MessageApp.Limit)
            .AddSingleton(_work).AddSingleton(new ServiceName(_name))
            .Configure<HostOptions>(options => options.ShutdownTimeout = 2 * MessageApp.Limit);
        add(builder.Services);
        var host = builder.Build();
        await host.StartAsync();
        await Poll.UntilAsync(() => TakeAsync(host));
        return host;
    }

    // The host stops its services on the calling thread, until one of them has to wait.
    private async Task StopDuringAsync(IHost host, Task reached, Func<Task> rest)
    {
        await _work.Began.Task;
        var stopping = host.StopAsync();
        await reached;
        var failure = await Record.ExceptionAsync(rest);
        _work.Released.SetResult();
        await stopping;
        Assert.Null(failure);
    }

    private sealed record Bill(int Number);

    private sealed class Pay : ISagaStep<Bill>
    {
        public Task<SagaAnswer> RunAsync(Bill input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.Done);
    }

    private sealed class Work : IJob, IMessageHandler<string>, ISagaStep<Bill>
    {
        public TaskCompletionSource<CancellationToken> Began { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default) =>
            new(RunAsync(cancellationToken));

        public Task HandleAsync(ReceivedMessage<string> message, CancellationToken stop) => RunAsync(stop);

        public async Task<SagaAnswer> RunAsync(Bill input, SagaCall call, CancellationToken stop)
        {
            await RunAsync(stop);
            return SagaAnswer.Done;
        }

        private Task RunAsync(CancellationToken stop)
        {
            Began.TrySetResult(stop);
            return Released.Task.WaitAsync(stop);
        }
    }

    private sealed class Neighbor : IHostedService
    {
        public TaskCompletionSource Stopped { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Stopped.TrySetResult();
            return Task.CompletedTask;
        }
    }
}
