using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;
using Sampan.Quartz.Tests;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Purpose: the role of a plain <c>sampan grant</c> allows all that is a service's own, and no more.</summary>
[Trait("Level", "Slow")]
public sealed class GrantTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-grant-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_service_gets_what_it_declares_and_another_service_does_not()
    {
        var users = Directory.CreateDirectory(Path.Combine(_folder, "users")).FullName;
        (string Name, string Text)[] files =
        [
            ("root", "pw"), ("payroll", "pw"), ("newsletter", "pw"), ("payroll.grant", ""), ("newsletter.grant", ""),
        ];
        Array.ForEach(files, file => File.WriteAllText(Path.Combine(users, file.Name), file.Text));
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder, ("users-dir", users))[0])
            .StartAsync();
        await store.Lines.WhenAsync("enabled authentication");

        await using var payroll = await StartAsync("payroll", builder => builder.Services
            .AddSaga<int>("salary", saga => saga.WaitFor("approval", TimeSpan.FromDays(1)))
            .AddLeaderService<Leader>("invoices", shards: 2).AddSampanCache()
            .AddSingleton<Probe>().AddQuartzHostedService().AddQuartz(AddJob).AddQuartz("reports", AddJob));

        var services = payroll.Application.Services;
        await services.GetRequiredService<Saga<int>>().RunAsync(98765, "january");
        await payroll.Lines.WhenAsync("this instance has the lock invoices:1");
        var probe = services.GetRequiredService<Probe>();
        IJobExecutionContext[] runs = [await probe.NextAsync(), await probe.NextAsync()];
        Assert.Equal(["payroll", "reports"], runs.Select(run => run.Scheduler.SchedulerName).Order());
        var cache = services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("rate", "7");
        Assert.Equal("7", await cache.GetStringAsync("rate"));
        Assert.Null(await cache.GetStringAsync("missing"));
        await cache.RemoveAsync("rate");
        var locks = services.GetRequiredService<IDistributedLockProvider>();
        await (await locks.AcquireLockAsync("payroll/import")).DisposeAsync();
        var foreign = await Assert.ThrowsAsync<EtcdException>(async () => await locks.AcquireLockAsync("import"));
        Assert.Contains("--lock NAME", foreign.Message, StringComparison.Ordinal);

        // The user of newsletter may not even claim in the name of another service.
        using var other = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = [$"{store.Http.BaseAddress}"],
            UserName = "newsletter",
            Password = "pw",
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        var claims = new Claims.NameClaims(other, new("/sampan", "test-", "payroll"));
        Claims.DeclaredName[] names = [new("saga", "salary"), new("lock", "newsletter")];
        await Assert.ThrowsAsync<EtcdException>(() => other.ReadAsync(EtcdRange.Prefix("/sampan/sagas/"), default));
        var denied = await claims.FindDeniedAsync(names, default);
        var refusal = await Assert.ThrowsAsync<EtcdException>(() => claims.RequireAsync(names, denied, default));
        Assert.Contains(
            "sampan grant payroll --saga salary --topic-prefix test- --to newsletter",
            refusal.Message,
            StringComparison.Ordinal);

        Task<ServiceProgram> StartAsync(string service, Action<WebApplicationBuilder> add) => ServiceProgram.StartAsync(
            $"{store.Http.BaseAddress}",
            service,
            (null, add),
            answer: null,
            [
                $"--SampanServices:UserName={service}", "--SampanServices:Password=pw",
                "--SampanServices:StartTimeout=2m",
            ]);
    }

    private static void AddJob(IQuartzBuilder quartz) =>
        quartz.UseSampanStore().ScheduleJob<ProbeJob>(trigger => trigger.WithIdentity("report").StartNow());

    private sealed class Leader : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
