using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quartz;
using Sampan.Cli.Commands;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.Quartz.Tests;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Purpose: an application gets the names that it declares, in its own environment, or it stops.</summary>
[Trait("Level", "Slow")]
public sealed class ClaimTests : IAsyncLifetime, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-claims-").FullName;
    private readonly LogLines _lines = new();
    private readonly List<IHost> _hosts = [];
    private readonly ServerOptions _options;
    private TestStore? _store;

    public ClaimTests()
    {
        _options = TestStore.OptionsOf(1, _folder)[0];
        Directory.CreateDirectory(Users);
    }

    private string Users => Path.Combine(_folder, "users");

    private string Address => _options.ClientUrls[0];

    private TestStore Store => _store ?? throw new InvalidOperationException("The store has not started.");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _hosts.ForEach(host => host.Dispose());
        if (_store is not null)
        {
            await _store.DisposeAsync();
        }
    }

    public void Dispose()
    {
        _lines.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Two_environments_of_a_service_have_separate_roles()
    {
        await StartWithUsersAsync(("orders", null), ("orders-staging", null));

        await GrantAsync("orders");
        await GrantAsync("orders", "--root=/staging", "--topic-prefix=staging-", "--to=orders-staging");

        string[] keys = ["/sampan/config/orders/", "/staging/config/orders/"];
        Assert.Equal([keys[0]], await FindAllowedAsync("orders", keys));
        Assert.Equal([keys[1]], await FindAllowedAsync("orders-staging", keys));
    }

    [Fact]
    public async Task An_environment_with_only_a_topic_prefix_has_its_own_scheduler()
    {
        await StartWithUsersAsync(("orders", ""), ("orders-staging", "--service=orders --topic-prefix=staging-"));

        await using var production = await StartSchedulerAsync("orders");
        await using var staging = await StartSchedulerAsync("orders-staging", "--SampanServices:TopicPrefix=staging-");

        string[] keys = ["/sampan/jobs/orders/", "/sampan/jobs/orders.staging-/"];
        Assert.Equal([keys[0]], await FindAllowedAsync("orders", keys));
        Assert.Equal([keys[1]], await FindAllowedAsync("orders-staging", keys));
        Assert.Equal("orders", await NextSchedulerAsync(production));
        Assert.Equal("orders.staging-", await NextSchedulerAsync(staging));
    }

    [Fact]
    public async Task A_service_with_its_own_root_keeps_its_scheduler_when_it_adds_a_topic_prefix()
    {
        await StartWithUsersAsync(("orders-staging", "--service=orders --root=/staging --topic-prefix=staging-"));

        await using var staging = await StartSchedulerAsync(
            "orders-staging", "--SampanServices:Root=/staging", "--SampanServices:TopicPrefix=staging-");

        Assert.Equal("orders", await NextSchedulerAsync(staging));
    }

    [Fact]
    public async Task A_service_with_a_topic_prefix_joins_its_instances_of_version_0_4()
    {
        _store = await new TestStore(_options).StartAsync();
        await Store.PutAsync("/sampan/jobs/QuartzScheduler/nodes/7f", """{"instance":"a","application":"orders"}""");

        await using var orders = await StartSchedulerAsync("orders", "--SampanServices:TopicPrefix=eu-");

        await NextSchedulerAsync(orders);
        var cluster = orders.Application.Services.GetRequiredService<EtcdConnection>();
        var nodes = await cluster.ReadAsync(EtcdRange.Prefix("/sampan/jobs/QuartzScheduler/nodes/"), default);
        Assert.Equal(2, nodes.All.Count);
    }

    [Fact]
    public async Task A_file_states_a_second_environment_whose_service_claims_its_names()
    {
        await StartWithUsersAsync(
            ("orders", ""), ("orders-staging", "--service=orders --root=/staging --topic-prefix=staging-"));

        await using var staging = await ServiceProgram.StartAsync(
            Address,
            "orders",
            (null, builder => AddSaga(builder.Services)),
            answer: null,
            [
                "--SampanServices:UserName=orders-staging", "--SampanServices:Password=pw",
                "--SampanServices:Root=/staging", "--SampanServices:TopicPrefix=staging-",
                "--SampanServices:StartTimeout=2m",
            ]);

        string[] keys = ["/sampan/sagas/salary/", "/staging/sagas/salary/"];
        Assert.Equal([keys[1]], await FindAllowedAsync("orders-staging", keys));
        Assert.Empty(await FindAllowedAsync("orders", keys));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Services_keep_the_names_that_they_used_before_authentication(bool isByFiles)
    {
        _store = await new TestStore(_options).StartAsync();
        await Store.PutAsync("key", "value");

        // Version 0.4 stored the default scheduler under this name.
        var earlier = await StartAsync(user: null, services => AddScheduler(services, "QuartzScheduler"));
        await earlier.StopAsync();
        await using var payroll = await ServiceProgram.StartAsync(
            Address,
            "payroll",
            (null, builder => AddSaga(builder.Services).AddLeaderService<Leader>("invoices")),
            answer: null,
            [
                "--SampanServices:UserName=payroll", "--SampanServices:Password=pw",
                "--SampanServices:StartTimeout=2m",
            ]);
        await payroll.Application.Services.GetRequiredService<Saga<int>>().RunAsync(98765, "january");
        await StartAsync("approvals", services => AddScheduler(AddSaga(services)));

        await EnableAsync(["payroll", "approvals", "newsletter"], isByFiles);

        string[] keys = ["/sampan/locks/invoices/", "/sampan/sagas/salary/", "/sampan/jobs/QuartzScheduler/"];
        Assert.Equal(keys[..2], await FindAllowedAsync("payroll", keys));
        Assert.Equal(keys[1..], await FindAllowedAsync("approvals", keys));
        Assert.Empty(await FindAllowedAsync("newsletter", keys));
        await StartAsync("approvals", services => AddScheduler(AddSaga(services)));
    }

    [Theory]
    [InlineData("billing", "")]
    [InlineData("billing-2", "--service=billing")]
    public async Task An_application_with_only_a_connection_claims_its_names(string user, string options)
    {
        await StartWithUsersAsync((user, options));

        var host = await StartAsync(user, services => AddScheduler(services).AddLeaderService<Leader>("invoices"));

        var run = await host.Services.GetRequiredService<Probe>().NextAsync();
        Assert.Equal("Billing.Worker", run.Scheduler.SchedulerName);
        await _lines.WhenAsync("this instance has the lock invoices");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_role_does_not_hide_the_jobs_of_version_0_4(bool isByFiles)
    {
        _store = await new TestStore(_options).StartAsync();
        var earlier = await StartAsync(user: null, services => AddScheduler(services, "QuartzScheduler"));
        await earlier.StopAsync();
        await EnableAsync(["billing"], isByFiles);

        var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(
            () => StartAsync("billing", services => AddScheduler(services)));

        Assert.Contains("`sampan grant billing --scheduler QuartzScheduler`", $"{refusal}", StringComparison.Ordinal);
        await GrantAsync("billing", "--scheduler=QuartzScheduler");
        var host = await StartAsync("billing", services => AddScheduler(services));
        var own = await host.Services.GetRequiredService<EtcdConnection>()
            .ReadAsync(EtcdRange.Prefix("/sampan/jobs/Billing.Worker/"), default);
        Assert.Empty(own.All);
    }

    [Fact]
    public async Task A_role_that_is_created_again_from_its_file_does_not_hide_the_jobs_of_version_0_4()
    {
        await StartWithUsersAsync(("billing", ""));
        var earlier = await StartAsync("root", services => AddScheduler(services, "QuartzScheduler"));
        await earlier.StopAsync();

        await Store.CallAsync<AuthRoleDeleteRequest, AuthRoleDeleteResponse>(
            new() { Role = "billing" }, await LogInAsRootAsync());
        await Poll.UntilAsync(() => FindAllowedAsync("billing", ["/sampan/config/billing/"]), keys => keys.Count > 0);

        var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(
            () => StartAsync("billing", services => AddScheduler(services)));
        Assert.Contains("`sampan grant billing --scheduler QuartzScheduler`", $"{refusal}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_role_keeps_no_service_from_starting_beside_the_earlier_jobs_of_another()
    {
        _store = await new TestStore(_options).StartAsync();
        await Store.PutAsync("/sampan/jobs/QuartzScheduler/jobs/DEFAULT/mail", """{"type":"Orders.Mail, Orders"}""");
        await Store.PutAsync("/sampan/jobs/QuartzScheduler/jobs/DEFAULT/wrong", "{");
        await Store.PutAsync("/sampan/jobs/QuartzScheduler/nodes/7f", """{"instance":"a","application":"orders"}""");
        await EnableAsync(["billing"], isByFiles: false);

        var host = await StartAsync("billing", services => AddScheduler(services));

        await host.Services.GetRequiredService<Probe>().NextAsync();
        Assert.Empty(await FindAllowedAsync("billing", ["/sampan/jobs/QuartzScheduler/jobs/DEFAULT/mail"]));
    }

    [Fact]
    public async Task A_new_role_does_not_hide_that_the_service_ran_under_the_earlier_name()
    {
        _store = await new TestStore(_options).StartAsync();
        await Store.PutAsync(
            "/sampan/jobs/QuartzScheduler/nodes/7f", """{"instance":"a","application":"Billing.Worker"}""");
        await EnableAsync(["billing"], isByFiles: false);

        var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(
            () => StartAsync("billing", services => AddScheduler(services)));

        Assert.Contains("set InstanceName to \"Billing.Worker\"", $"{refusal}", StringComparison.Ordinal);
        await StartAsync("billing", services => AddScheduler(services, "Billing.Worker"));
    }

    [Fact]
    public async Task A_new_role_does_not_hide_the_earlier_name_from_an_application_that_only_adds_jobs()
    {
        _store = await new TestStore(_options).StartAsync();
        await Store.PutAsync("/sampan/jobs/QuartzScheduler%history/00", """{"format":1,"runs":[]}""");
        await EnableAsync(["api"], isByFiles: false);
        var host = await StartAsync("api", services => services.AddQuartz(quartz => quartz.UseSampanStore()));
        var scheduler = await host.Services.GetRequiredService<ISchedulerFactory>().GetScheduler();

        var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(async () => await scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().Build(), TriggerBuilder.Create().StartNow().Build()));

        Assert.Contains("set the same InstanceName in both", $"{refusal}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_role_that_allows_only_the_earlier_default_scheduler_keeps_working()
    {
        await StartWithUsersAsync(("billing", null));
        var root = await LogInAsRootAsync();
        await Store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = "own" }, root);
        await Store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "billing", Role = "own" }, root);
        await PermitAsync("own", "/sampan/jobs/QuartzScheduler");
        await PermitAsync("own", "/sampan/alarms/");

        var host = await StartAsync("billing", services => AddScheduler(services));

        await host.Services.GetRequiredService<Probe>().NextAsync();
    }

    [Fact]
    public async Task A_role_that_allows_the_jobs_without_their_history_keeps_working()
    {
        await StartWithUsersAsync(("billing", null));
        var root = await LogInAsRootAsync();
        await Store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = "own" }, root);
        await Store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "billing", Role = "own" }, root);
        await PermitAsync("own", "/sampan/jobs/reports/");

        var host = await StartAsync("billing", services => AddScheduler(services, "reports"));

        var scheduler = await host.Services.GetRequiredService<ISchedulerFactory>().GetScheduler();
        Assert.NotNull(await scheduler.GetTrigger(new TriggerKey("report")));
    }

    [Fact]
    public async Task A_refusal_after_the_start_stops_the_application()
    {
        var host = await StartAsync("billing", services => services.AddLeaderService<Leader>("invoices"));
        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;

        await StartWithUsersAsync(("billing", null));

        await Poll.UntilAsync(() => stopping.IsCancellationRequested);
        var code = Environment.ExitCode;
        Environment.ExitCode = 0;
        Assert.Equal(1, code);
        Assert.Contains(
            _lines.All, line => line.Contains("`sampan grant billing --lock invoices`", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_claim_that_a_former_leader_granted_in_part_is_completed()
    {
        await StartWithUsersAsync(("payroll", ""));
        await PermitAsync("payroll", "/sampan/locks/invoices/");
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("/sampan/locks/invoices/1") };
        await Store.CallAsync<PutRequest, PutResponse>(put, await LogInAsRootAsync());

        await using var payroll = await ServiceProgram.StartAsync(
            Address,
            "payroll",
            (null, builder => builder.Services.AddLeaderService<Leader>("invoices")),
            answer: null,
            [
                "--SampanServices:UserName=payroll", "--SampanServices:Password=pw",
                "--SampanServices:StartTimeout=2m",
            ]);

        await Poll.UntilAsync(() => FindAllowedAsync("payroll", ["/sampan/locks/invoices:"]), keys => keys.Count > 0);
    }

    private static IServiceCollection AddSaga(IServiceCollection services) =>
        services.AddSaga<int>("salary", saga => saga.WaitFor("approval", TimeSpan.FromDays(1)));

    private static IServiceCollection AddScheduler(IServiceCollection services, string? name = null) =>
        services.AddSingleton<Probe>().AddQuartzHostedService().AddQuartz(quartz =>
        {
            quartz.ConfigureScheduler(scheduler => scheduler.InstanceName = name ?? scheduler.InstanceName);
            quartz.UseSampanStore().ScheduleJob<ProbeJob>(trigger => trigger.WithIdentity("report")
                .StartAt(TimeProvider.System.GetUtcNow().AddYears(name is null ? 0 : 1)));
        });

    private static async Task<string> NextSchedulerAsync(ServiceProgram program) =>
        (await program.Application.Services.GetRequiredService<Probe>().NextAsync()).Scheduler.SchedulerName;

    private Task<ServiceProgram> StartSchedulerAsync(string user, params string[] settings) =>
        ServiceProgram.StartAsync(
            Address,
            "orders",
            (null, builder => AddScheduler(builder.Services)),
            answer: null,
            [
                $"--SampanServices:UserName={user}", "--SampanServices:Password=pw", "--SampanServices:StartTimeout=2m",
                .. settings,
            ]);

    private async Task<IHost> StartAsync(string? user, Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "Billing.Worker" });
        builder.Logging.AddProvider(_lines);
        add(builder.Services.AddPatientEtcdClient(Address, etcd =>
        {
            etcd.UserName = user;
            etcd.Password = user is null ? null : "pw";
        }));
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    private async Task StartWithUsersAsync(params (string Name, string? Grant)[] users)
    {
        foreach (var (name, grant) in users.Append(("root", null)))
        {
            await File.WriteAllTextAsync(Path.Combine(Users, name), "pw");
            if (grant is not null)
            {
                await File.WriteAllTextAsync(Path.Combine(Users, $"{name}.grant"), grant);
            }
        }

        _store = await new TestStore(_options with { UsersPath = Users }).StartAsync();
        await Store.Lines.WhenAsync("enabled authentication");
    }

    // These are the steps of the manual.
    private async Task EnableAsync(string[] users, bool isByFiles)
    {
        if (isByFiles)
        {
            await Store.DisposeAsync();
            await StartWithUsersAsync([.. users.Select(user => (user, (string?)""))]);
            return;
        }

        foreach (var user in users)
        {
            await Store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = user, Password = "pw" });
            await GrantAsync(user);
        }

        await Store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "pw" });
        await Store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await Store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
    }

    private async Task GrantAsync(params string[] arguments)
    {
        await using var said = new StringWriter();
        var console = new InvocationConfiguration { Output = said, Error = said, ProcessTerminationTimeout = null };
        var code = await SampanCommand.RunAsync(
            ["grant", .. arguments, $"--endpoints={Address}", "--user=root:pw"], console, default);
        Assert.True(code == 0, said.ToString());
    }

    private async Task<Metadata> LogInAsRootAsync()
    {
        var login = await AvailableCall.RunAsync(
            () => Store.CallAsync<AuthenticateRequest, AuthenticateResponse>(new() { Name = "root", Password = "pw" }));
        return new Metadata { { "token", login.Token } };
    }

    private async Task PermitAsync(string role, string prefix)
    {
        var permission = new Permission
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = ByteString.CopyFromUtf8($"{prefix[..^1]}{(char)(prefix[^1] + 1)}"),
            PermType = Permission.Types.Type.Readwrite,
        };
        await Store.CallAsync<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(
            new() { Name = role, Perm = permission }, await LogInAsRootAsync());
    }

    private async Task<List<string>> FindAllowedAsync(string user, string[] keys)
    {
        var patience = TimeSpan.FromMinutes(2);
        using var cluster = new EtcdConnection(
            new() { Endpoints = [Address], UserName = user, Password = "pw", RequestTimeout = patience });
        var allowed = new List<string>();
        foreach (var key in keys)
        {
            var failure = await Record.ExceptionAsync(() => cluster.ReadAsync(EtcdRange.Key(key), default));
            Assert.True(failure is null or EtcdException { Code: StatusCode.PermissionDenied }, $"{failure}");
            if (failure is null)
            {
                allowed.Add(key);
            }
        }

        return allowed;
    }

    private sealed class Leader : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
