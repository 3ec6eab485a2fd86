using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quartz;

namespace Sampan.Clients.Tests.WebConsole;

/// <summary>An application with configuration, a job and two sagas, whose failures a test controls.</summary>
internal sealed class Shop : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-shop-").FullName;
    private readonly WebApplication _app;

    public Shop(LocalCluster cluster)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Configuration["SampanServices:Endpoints"] = cluster.Endpoints[0];
        builder.Configuration["SampanServices:UserName"] = "root";
        builder.Configuration["SampanServices:Password"] = Gateway.Password;
        builder.Configuration["SampanServices:LastGoodFile"] = Path.Combine(_folder, "configuration.json");
        builder.Configuration["SampanServices:DrainTime"] = "00:00:00";
        builder.Configuration["Quotas:orders:Permits"] = "100";
        builder.Configuration["Quotas:orders:Window"] = "01:00:00";
        builder.AddSampanServices("shop", options => options.Check<Payments>("Payments"));
        builder.Services.AddSingleton(this);
        builder.Services.AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
        builder.Services.AddRateLimiter(limits => limits.AddQuota("orders"));
        builder.Services.AddSaga<Order>("order", saga => saga.Step<Reserve>("reserve").Step<Pay>("pay"));
        builder.Services.AddSaga<Loan>("loan", saga => saga.WaitFor("approval", TimeSpan.FromDays(1)));
        builder.Services.AddQuartz(quartz =>
        {
            quartz.ConfigureScheduler(scheduler => scheduler.InstanceName = "shop");
            quartz.UseSampanStore();
            quartz.ScheduleJob<Report>(trigger => trigger.WithIdentity("report").WithCronSchedule("0 0 6 1 1 ? 2099"));
            quartz.AddJob<Export>(job => job.WithIdentity("export").StoreDurably());
        });
        builder.Services.AddQuartzHostedService();
        _app = builder.Build();
        _app.UseRateLimiter();
        _app.MapGet("/", () => "accepted").RequireRateLimiting("orders");
    }

    /// <summary>The names of the orders whose payments fail with an error.</summary>
    public ConcurrentDictionary<string, bool> Unpayable { get; } = new(StringComparer.Ordinal);

    /// <summary>The banks for which the job of exports has run. Its first run fails.</summary>
    public ConcurrentQueue<string?> Exports { get; } = new();

    public Uri Address => new(_app.Urls.Single());

    public string? this[string setting] => _app.Configuration[setting];

    public IDistributedLockProvider Locks => _app.Services.GetRequiredService<IDistributedLockProvider>();

    public Task StartAsync() => _app.StartAsync();

    public Task OrderAsync(string id) =>
        _app.Services.GetRequiredService<Saga<Order>>().StartAsync(new Order(id), id, CancellationToken.None);

    public Task BorrowAsync(string id) =>
        _app.Services.GetRequiredService<Saga<Loan>>().StartAsync(new Loan(100), id, CancellationToken.None);

    public async Task ScheduleExportAsync(string bank, string trigger = "yearly")
    {
        var scheduler = await _app.Services.GetRequiredService<ISchedulerFactory>().GetScheduler();
        await scheduler.ScheduleJob(TriggerBuilder.Create().WithIdentity(trigger).ForJob("export")
            .UsingJobData("bank", bank).StartNow()
            .WithSchedule(SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromDays(365)).RepeatForever()).Build());
    }

    /// <summary>Schedules a job that is not durable, so that it ends with its only run.</summary>
    public async Task ExportOnceAsync(string bank)
    {
        var scheduler = await _app.Services.GetRequiredService<ISchedulerFactory>().GetScheduler();
        await scheduler.ScheduleJob(
            JobBuilder.Create<Export>().WithIdentity("single").Build(),
            TriggerBuilder.Create().WithIdentity("once").UsingJobData("bank", bank).StartNow().Build());
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    internal sealed record Order(string Name);

    internal sealed record Loan(int Amount);

    internal sealed class Payments
    {
        [Range(0, 10)]
        public int Retries { get; set; }
    }

    internal sealed class Reserve : IUndoableStep<Order>
    {
        public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.Done);

        public Task<SagaAnswer> UndoAsync(Order input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.Done);
    }

    internal sealed class Pay(Shop shop) : ISagaStep<Order>
    {
        public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop) =>
            shop.Unpayable.ContainsKey(input.Name)
                ? throw new IOException($"The bank is down. {Gateway.Markup}")
                : Task.FromResult(SagaAnswer.Done);
    }

    internal sealed class Export(Shop shop) : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            shop.Exports.Enqueue(context.MergedJobDataMap.TryGetValue("bank", out var bank) ? $"{bank}" : null);
            return shop.Exports.Count > 1 ? default : throw new IOException("The archive is down.");
        }
    }

    internal sealed class Report : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default) =>
            context.MergedJobDataMap.ContainsKey("day") ? default : throw new IOException("No day is given.");
    }
}
