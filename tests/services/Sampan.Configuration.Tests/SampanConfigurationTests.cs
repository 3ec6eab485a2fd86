using System.ComponentModel.DataAnnotations;
using Google.Protobuf;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Sampan.Documents;
using Sampan.Following;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: a running program has the newest correct values, whatever happens to the cluster.</summary>
[Trait("Level", "Slow")]
public sealed class SampanConfigurationTests(SharedClusters clusters) : IDisposable, IClassFixture<SharedClusters>
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-configuration-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Values_change_while_the_program_runs(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        await PublishAsync(connection, "run-shared", "Greeting=Hi", "Color=red");
        using var program = TestProgram.Start(cluster.Addresses[0].ToString(), _folder, ["run-shared", "run"]);
        Assert.Equal(("Hi", "red"), (program.Configuration["greeting"], program.Configuration["Color"]));

        await PublishAsync(connection, "run", "Greeting=Hello");
        await program.UntilAsync("Greeting", "Hello");
        Assert.Equal("red", program.Configuration["Color"]);
        var instance = Assert.Single(await InstancesAsync(
            connection, "run", found => found is [var one] && one.Record.Releases.GetValueOrDefault("run") == 1));
        Assert.Equal(("run", "one"), (instance.Service, instance.Instance));

        program.Dispose();
        await InstancesAsync(connection, "run", found => found.Count == 0);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_rollout_reaches_its_instances_and_then_all(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        var publisher = PublisherOf(connection, "part");
        await PublishAsync(connection, "part", "Limit=1");
        using var one = TestProgram.Start(cluster.Addresses[0].ToString(), _folder, ["part"]);
        using var two = TestProgram.Start(
            cluster.Addresses[0].ToString(), _folder, ["part"], options => options.Instance = "two");

        var selected = new Rollout { Labels = new() { ["instance"] = "two" } };
        Assert.Equal(2, await publisher.PublishAsync(values => values["Limit"] = "2", selected, "try", default));
        await two.UntilAsync("Limit", "2");
        Assert.Equal("1", one.Configuration["Limit"]);
        var refused = await Assert.ThrowsAsync<PublishException>(() => PublishAsync(connection, "part", "Limit=3"));
        Assert.Contains("Release 2 of part", refused.Message, StringComparison.Ordinal);
        Assert.Contains("instance=two", refused.Message, StringComparison.Ordinal);

        Assert.Equal(2, await publisher.PromoteAsync(isForced: false, default));
        await one.UntilAsync("Limit", "2");
        Assert.Equal(1, await publisher.RollBackAsync(default));
        await one.UntilAsync("Limit", "1");
        await two.UntilAsync("Limit", "1");
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_wrong_value_is_rejected_with_the_reason(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        var publisher = PublisherOf(connection, "check");
        await PublishAsync(connection, "check", "Payments:Timeout=00:00:05", "Payments:Retries=3");
        using var program = TestProgram.Start(
            cluster.Addresses[0].ToString(), _folder, ["check"], options => options.Check<PaymentOptions>("Payments"));
        await publisher.PublishAsync(values => values["Payments:Timeout"] = "5x", new Rollout(), null, default);
        await program.Lines.WhenAsync(
            "release 2 of check was rejected: Payments:Timeout: 5x is not a valid value for TimeSpan.");
        Assert.Equal("00:00:05", program.Configuration["Payments:Timeout"]);

        await InstancesAsync(connection, "check", found => found is [{ Record.Rejected.Count: 1 }]);
        using (var measurements = new Measurements())
        {
            Assert.Equal(
                (1, 1),
                (measurements.Read("sampan.config.release", "check"),
                    measurements.Read("sampan.config.rejected", "check")));
        }

        var refused = await Assert.ThrowsAsync<PublishException>(() => publisher.PromoteAsync(false, default));
        Assert.Contains("one has rejected release 2", refused.Message, StringComparison.Ordinal);
        Assert.Contains("Payments:Timeout:", refused.Message, StringComparison.Ordinal);

        Assert.Equal(HealthStatus.Degraded, (await HealthOfAsync(program)).Status);

        await publisher.RollBackAsync(default);
        await PublishAsync(connection, "check", "Payments:Retries=11");
        await program.Lines.WhenAsync(
            "release 3 of check was rejected: Payments:Retries: The field Retries must be between 1 and 10.");
        await PublishAsync(connection, "check", "Payments:Retries=4");
        await program.UntilAsync("Payments:Retries", "4");
    }

    [Fact]
    public async Task A_check_that_throws_any_exception_rejects_the_release()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        var publisher = PublisherOf(connection, "throws");
        await PublishAsync(connection, "throws", "Bank:Address=http://bank");
        using var program = TestProgram.Start(
            cluster.Addresses[0].ToString(), _folder, ["throws"], options => options.Check<BankOptions>("Bank"));
        await publisher.PublishAsync(values => values["Bank:Address"] = "bank", new Rollout(), null, default);
        await program.Lines.WhenAsync("release 2 of throws was rejected: Bank: Invalid URI: ");
        await InstancesAsync(connection, "throws", found => found is [{ Record.Rejected.Count: 1 }]);
        await Assert.ThrowsAsync<PublishException>(() => publisher.PromoteAsync(isForced: false, default));

        await publisher.RollBackAsync(default);
        await PublishAsync(connection, "throws", "Bank:Address=http://other");
        await program.UntilAsync("Bank:Address", "http://other");
    }

    [Theory]
    [InlineData("current", """{"release":"x"}""", "its member release is missing or wrong")]
    [InlineData("releases/2", "{}", "its member values is missing or wrong")]
    [InlineData("releases/2", """{"values":null}""", "its member values is missing or wrong")]
    public async Task A_wrong_record_leaves_the_last_values_in_use(string key, string value, string problem)
    {
        var (cluster, name) = (await clusters.GetAsync(ServerKind.Sampan), $"odd-{Guid.NewGuid():N}");
        using var connection = cluster.Connect();
        await PublishAsync(connection, name, "Greeting=Hi");
        using var program = TestProgram.Start(cluster.Addresses[0].ToString(), _folder, [name]);
        await cluster.PutAsync($"/sampan/config/{name}/{key}", value);
        if (key is not "current")
        {
            await cluster.PutAsync($"/sampan/config/{name}/current", """{"release":2}""");
        }

        await program.Lines.WhenAsync($"The key /sampan/config/{name}/{key} has a wrong value: {problem}.");
        Assert.Equal("Hi", program.Configuration["Greeting"]);

        // Records that are written by hand need only the members that matter.
        await cluster.PutAsync($"/sampan/config/{name}/releases/3", """{"values":{"Greeting":"Hello","A":null}}""");
        await cluster.PutAsync($"/sampan/config/{name}/current", """{"release":3,"rollout":{"release":1}}""");
        await program.UntilAsync("Greeting", "Hello");
    }

    [Fact]
    public async Task A_new_instance_starts_with_the_last_release_that_is_correct()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await PublishAsync(connection, "scaled", "Payments:Retries=3");
        await PublishAsync(connection, "scaled", "Payments:Retries=11");
        await PublishAsync(connection, "scaled", "Color=red");
        using var program = TestProgram.Start(
            cluster.Addresses[0].ToString(), _folder, ["scaled"], options => options.Check<PaymentOptions>("Payments"));
        Assert.Equal("3", program.Configuration["Payments:Retries"]);
        await program.Lines.WhenAsync("release 3 of scaled was rejected: Payments:Retries: ");
        await InstancesAsync(
            connection,
            "scaled",
            found => found is [var one] && one.Record.Rejected.GetValueOrDefault("scaled")?.Release == 3);

        await PublishAsync(connection, "scaled", "Payments:Retries=4");
        await program.UntilAsync("Payments:Retries", "4");
        Assert.Equal("red", program.Configuration["Color"]);
    }

    [Fact]
    public async Task Without_a_correct_release_the_last_run_decides()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await PublishAsync(connection, "only", "Bank:Address=bank");
        TestProgram.Start(cluster.Addresses[0].ToString(), _folder, ["only"]).Dispose();
        using var program = TestProgram.Start(
            cluster.Addresses[0].ToString(), _folder, ["only"], options => options.Check<BankOptions>("Bank"));
        await program.Lines.WhenAsync($"started with the values of {Path.Combine(_folder, "one.json")}: Release 1 of");
    }

    [Fact]
    public async Task A_misspelled_name_is_wrong_if_the_program_says_so()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await PublishAsync(connection, "misspelled", "Payments:Retries=3");
        using var program = TestProgram.Start(
            cluster.Addresses[0].ToString(),
            _folder,
            ["misspelled"],
            options => options.Check<PaymentOptions>("Payments", binder => binder.ErrorOnUnknownConfiguration = true));
        await PublishAsync(connection, "misspelled", "Payments:Retires=4");
        await program.Lines.WhenAsync("release 2 of misspelled was rejected: Payments: unknown names: 'Retires'");
    }

    [Fact]
    public async Task A_last_good_file_that_cannot_be_written_is_reported()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var folder = Path.Combine(_folder, "no-folder");
        await File.WriteAllTextAsync(folder, "a file");
        using var program = TestProgram.Start(cluster.Addresses[0].ToString(), folder, ["unsaved"]);
        await program.Lines.WhenAsync($"the last-good file {Path.Combine(folder, "one.json")} cannot be used: ");
        var (status, text) = await HealthOfAsync(program);
        Assert.Equal(HealthStatus.Degraded, status);
        Assert.Contains($"{Path.Combine(folder, "one.json")} cannot be written", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_path_means_no_last_good_file()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var configuration = new ConfigurationManager();
        configuration.AddSampanConfiguration(
            cluster.Addresses[0].ToString(), ["no-file"], options => options.LastGoodFile = string.Empty);
        Assert.Null(Assert.Single(((IConfigurationRoot)configuration).Providers.OfType<SampanConfigurationProvider>())
            .Problem);
    }

    [Fact]
    public async Task A_wrong_value_that_another_source_overrides_is_accepted_at_the_start()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await PublishAsync(connection, "overridden", "Payments:Retries=11", "Greeting=Hi");
        var options = new SampanConfigurationOptions
        {
            Cluster = new EtcdClientOptions { Endpoints = [cluster.Addresses[0].ToString()] },
            Documents = ["overridden"],
            LastGoodFile = Path.Combine(_folder, "overridden.json"),
        };
        options.Check<PaymentOptions>("Payments");
        using var configuration = new ConfigurationManager();
        configuration.AddInMemoryCollection([new("Payments:Retries", "3")]);
        configuration.Sources.Insert(0, new SampanConfigurationSource(options));
        Assert.Equal(("3", "Hi"), (configuration["Payments:Retries"], configuration["Greeting"]));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_program_starts_without_the_cluster_and_continues_with_it(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        await using var link = new Link(cluster.Addresses[0]);
        await PublishAsync(connection, "last", "Greeting=Hello");
        TestProgram.Start(link.Address, _folder, ["last"]).Dispose();
        if (!OperatingSystem.IsWindows())
        {
            var mode = File.GetUnixFileMode(Path.Combine(_folder, "one.json"));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, mode);
        }

        link.Cut();
        var time = new EarlyTime();
        var lines = new LogLines();
        var elapsing = ElapseAsync(lines, time);
        using var program = TestProgram.Start(link.Address, _folder, ["last"], SetTimeout, time, lines);
        await elapsing;
        Assert.Equal("Hello", program.Configuration["Greeting"]);
        Assert.Equal(HealthStatus.Degraded, (await HealthOfAsync(program)).Status);

        await PublishAsync(connection, "last", "Greeting=Good morning");
        await cluster.CompactAsync();
        link.Open();
        await program.UntilAsync("Greeting", "Good morning");
        Assert.Equal(HealthStatus.Healthy, (await HealthOfAsync(program)).Status);
    }

    [Fact]
    public async Task Without_a_quorum_programs_run_and_start_with_their_last_values()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan, members: 3);
        using var connection = cluster.Connect();
        await PublishAsync(connection, "quorum", "Greeting=Hello");
        var addresses = string.Join(',', cluster.Addresses);
        using var running = TestProgram.Start(addresses, _folder, ["quorum"]);
        await cluster.LoseQuorumAsync();

        // The first member accepts requests and waits for a leader, so only the timeout ends the start.
        var time = new EarlyTime();
        var elapsing = time.ElapseAsync(TimeSpan.FromMinutes(1));
        using var started = TestProgram.Start(addresses, _folder, ["quorum"], SetTimeout, time);
        await elapsing;
        Assert.Equal(("Hello", "Hello"), (running.Configuration["Greeting"], started.Configuration["Greeting"]));

        await cluster.RestoreQuorumAsync();
        await PublishAsync(connection, "quorum", "Greeting=Good morning");
        await running.UntilAsync("Greeting", "Good morning");
        await started.UntilAsync("Greeting", "Good morning");
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_service_needs_the_documented_rights_even_with_a_last_good_file(ServerKind kind)
    {
        await using var cluster = await Cluster.StartAsync(kind);
        await TestUsers.AddAsync(cluster, "root");
        await TestUsers.AddAsync(cluster, "other");
        await TestUsers.AddAsync(
            cluster,
            "rights",
            TestUsers.PermissionOf(Permission.Types.Type.Read, "/sampan/config/"),
            TestUsers.PermissionOf(Permission.Types.Type.Readwrite, "/sampan/applied/rights/"));
        await cluster.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        var address = cluster.Addresses[0].ToString();
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = [address],
            UserName = "root",
            Password = "secret",
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await PublishAsync(connection, "rights", "Greeting=Hello");
        using var program = TestProgram.Start(address, _folder, ["rights"], options =>
            options.Cluster = options.Cluster with { UserName = "rights", Password = "secret" });
        Assert.Equal("Hello", program.Configuration["Greeting"]);
        await InstancesAsync(connection, "rights", found => found.Count == 1);
        await AssertRefusedAsync(address, "rights", "mistyped", "invalid user ID or password");
        await AssertRefusedAsync(address, user: null, password: null, "user name is empty");
        await AssertRefusedAsync(address, "other", "secret", "permission denied");
    }

    [Fact]
    public async Task Old_releases_are_deleted_but_not_those_in_use()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        for (var number = 1; number <= DocumentPublisher.ReleasesMax + 2; number++)
        {
            await PublishAsync(connection, "old", $"Number={number}");
        }

        var history = await new DocumentReader(connection, "old").ReadHistoryAsync(default);
        Assert.Equal((102, 3, 100), (history[0].Number, history[^1].Number, history.Count));
        var large = new string('x', DocumentPublisher.SizeBytesMax);
        var error = await Assert.ThrowsAsync<PublishException>(() => PublishAsync(connection, "old", $"Large={large}"));
        Assert.EndsWith("bytes; the limit is 1048576.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_start_without_a_cluster_fails_and_says_what_to_do()
    {
        var time = new EarlyTime();
        var lines = new LogLines();
        var elapsing = ElapseAsync(lines, time);
        var port = Ports.Take(1)[0];
        var error = Assert.Throws<EtcdException>(
            () => TestProgram.Start($"127.0.0.1:{port}", _folder, ["first"], SetTimeout, time, lines));
        await elapsing;
        Assert.Contains($"http://127.0.0.1:{port}: Connection refused", error.Message, StringComparison.Ordinal);
        Assert.Contains(
            $"no last-good file ({Path.Combine(_folder, "one.json")})", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_first_start_waits_longer_for_a_late_answer(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        await PublishAsync(connection, "late", "Greeting=Hello");
        await using var link = new Link(cluster.Addresses[0]);
        link.SilenceNew();
        var time = new EarlyTime();
        var answering = AnswerLateAsync();
        using var program = TestProgram.Start(link.Address, _folder, ["late"], SetTimeout, time);
        await answering;
        Assert.Equal("Hello", program.Configuration["Greeting"]);

        async Task AnswerLateAsync()
        {
            await time.ElapseAsync(TimeSpan.FromMinutes(1)).ConfigureAwait(false);
            link.Open();

            // The first request ends, and the next one has another connection.
            await time.ElapseAsync(TimeSpan.FromSeconds(5)).ConfigureAwait(false);
        }
    }

    [Theory]
    [OnServer(ServerKind.Sampan, "etcdctl")]
    [OnServer(ServerKind.Etcd, "etcdctl")]
    public async Task Etcdctl_changes_a_running_program(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await cluster.PutAsync("/myapp/Payments/Timeout", "1");
        var configuration = new ConfigurationManager();
        configuration.AddEtcdKeys(
            cluster.Addresses[0].ToString(), "/myapp", options => options.LastGoodFile = Path.Combine(_folder, "keys"));
        var changed = new TaskCompletionSource();
        var section = configuration.GetWatchedSection("Payments");
        using var registration = section.GetReloadToken().RegisterChangeCallback(_ => changed.SetResult(), null);
        Assert.Equal("1", section["Timeout"]);
        Assert.StartsWith(
            "exit 0", await Etcdctl.RunAsync(cluster.Addresses[0].Authority, "put /myapp/Payments/Timeout 2"),
            StringComparison.Ordinal);
        await changed.Task;
        Assert.Equal("2", section["Timeout"]);
        configuration.Dispose();
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_new_leader_changes_nothing_for_programs(ServerKind kind)
    {
        await using var cluster = await Cluster.StartAsync(kind, members: 3);
        using var connection = cluster.Connect();
        using var program = TestProgram.Start(string.Join(',', cluster.Addresses), _folder, ["leader"]);
        for (var number = 1; number <= 3; number++)
        {
            await cluster.MoveLeaderAsync();
            await PublishAsync(connection, "leader", $"Number={number}");
            await program.UntilAsync("Number", $"{number}");
        }
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_second_of_two_administrators_overwrites_nothing(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        var bob = PublisherOf(connection, "two", "bob");
        var error = await Assert.ThrowsAsync<PublishException>(() => bob.PublishAsync(
            values =>
            {
                // While bob decides, ann publishes.
                using var published = new ManualResetEventSlim();
                _ = PublishAndSetAsync(published);
                published.Wait();
                values["Color"] = "blue";
            },
            null,
            null,
            default));
        Assert.StartsWith("ann has changed two", error.Message, StringComparison.Ordinal);

        async Task PublishAndSetAsync(ManualResetEventSlim published)
        {
            await PublishAsync(connection, "two", "Color=red").ConfigureAwait(false);
            published.Set();
        }
    }

    private static void SetTimeout(SampanConfigurationOptions options) =>
        options.StartTimeout = TimeSpan.FromMinutes(1);

    // The start waits for the cluster, so its timeout may only expire when the first attempt has failed.
    private static async Task ElapseAsync(LogLines lines, EarlyTime time)
    {
        await lines.WhenAsync("may be out of date").ConfigureAwait(false);
        await time.ElapseAsync(TimeSpan.FromMinutes(1)).ConfigureAwait(false);
    }

    private static DocumentPublisher PublisherOf(EtcdConnection connection, string document, string author = "ann") =>
        new(connection, document, author, TimeProvider.System);

    private static Task<int?> PublishAsync(EtcdConnection connection, string document, params string[] settings) =>
        PublisherOf(connection, document).PublishAsync(
            values =>
            {
                foreach (var setting in settings)
                {
                    var parts = setting.Split('=', 2);
                    values[parts[0]] = parts[1];
                }
            },
            null,
            null,
            default);

    private static async Task<(HealthStatus Status, string? Text)> HealthOfAsync(TestProgram program)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton<IConfiguration>(program.Configuration);
        services.AddHealthChecks().AddSampanConfiguration();
        await using var provider = services.BuildServiceProvider();
        var report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return (report.Status, report.Entries.Values.Single().Description);
    }

    // The record of an instance follows its values. The watch ends the wait.
    private static async Task<IReadOnlyList<InstanceReleases>> InstancesAsync(
        EtcdConnection connection, string document, Func<IReadOnlyList<InstanceReleases>, bool> isExpected)
    {
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix($"/sampan/applied/{document}/"));
        while (true)
        {
            await cache.ReadNextAsync(default);
            var found = await new DocumentReader(connection, document).ReadInstancesAsync(default);
            if (isExpected(found))
            {
                return found;
            }
        }
    }

    // If the instance started, a rolling update with this mistake would replace all instances that work.
    private async Task AssertRefusedAsync(string address, string? user, string? password, string reason)
    {
        void Configure(SampanConfigurationOptions options) => (options.Cluster, options.StartTimeout) =
            (options.Cluster with { UserName = user, Password = password }, TimeSpan.FromMinutes(1));
        Exception? failure = null;

        // On a slow machine, the login can time out, which is no refusal.
        for (var (attempt, isAnswered) = (0, false); attempt < 10 && !isAnswered; attempt++)
        {
            var (time, lines) = (new EarlyTime(), new LogLines());
            var elapsing = ElapseAsync(lines, time);
            failure = Record.Exception(
                () => TestProgram.Start(address, _folder, ["rights"], Configure, time, lines).Dispose());
            await elapsing;
            isAnswered = lines.All.Any(line => line.Contains(reason, StringComparison.Ordinal));
        }

        Assert.Contains(reason, Assert.IsType<EtcdException>(failure).Message, StringComparison.Ordinal);
    }

    private sealed class BankOptions : IValidatableObject
    {
        public string Address { get; set; } = "http://localhost";

        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
            new Uri(Address).Port > 0 ? [] : [new("no port")];
    }

    private sealed class PaymentOptions
    {
        public TimeSpan Timeout { get; set; }

        [Range(1, 10)]
        public int Retries { get; set; }
    }
}
