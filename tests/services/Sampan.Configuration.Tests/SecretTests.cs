using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Sampan.Documents;
using Sampan.Secrets;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: secrets reach their readers like other values, and an instance with a wrong key fails.</summary>
[Trait("Level", "Slow")]
public sealed class SecretTests(SharedClusters clusters) : IAsyncLifetime, IClassFixture<SharedClusters>
{
    private const string Name = "Db:Password", Plain = "Correct Horse";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-secrets-").FullName;
    private readonly string _own = $"own-{Guid.NewGuid():N}", _shared = $"shared-{Guid.NewGuid():N}";

    public async Task InitializeAsync()
    {
        await ChangeAsync(draft => draft.Values["Greeting"] = "Hello");
        await ChangeAsync(draft => draft.SetReaders([TestKey.Orders.Reader, TestKey.Recovery.Reader], key: null));
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return Task.CompletedTask;
    }

    [Fact]
    public async Task A_secret_changes_while_the_application_runs_and_is_there_without_the_cluster()
    {
        using (var program = await StartAsync(TestKey.Orders))
        {
            await ChangeAsync(draft => draft.SetSecret(Name, Plain));
            await program.UntilAsync(Name, Plain);
            await ChangeAsync(draft => draft.SetSecret(Name, "next"));
            await program.UntilAsync(Name, "next");
            using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
            await new DocumentPublisher(connection, _own, "ann", TimeProvider.System).RollBackAsync(default);
            await program.UntilAsync(Name, Plain);
            await ReportedAsync(release: 2);
        }

        await SaveLastGoodAsync();
        var saved = await File.ReadAllTextAsync(Path.Combine(_folder, "one.json"));
        Assert.DoesNotContain(Plain, saved, StringComparison.Ordinal);
        using var alone = await StartAloneAsync(TestKey.Recovery);
        Assert.Equal(Plain, alone.Configuration[Name]);
    }

    [Fact]
    public async Task An_instance_with_a_wrong_key_uses_neither_an_earlier_release_nor_its_last_good_file()
    {
        await ChangeAsync(draft => draft.SetSecret(Name, Plain));
        await SaveLastGoodAsync();
        await FailsAsync($"belongs to no reader of {_own};", StartAsync(TestKey.Other));
        await FailsAsync($"SecretKeyFile is not set, but the document {_own} has secrets;", StartAsync(key: null));
        await FailsAsync("does not exist.", StartAsync(null, options => options.SecretKeyFile = $"{_folder}/none"));
        await FailsAsync("cannot be used: Db:Password cannot be decrypted.", StartAloneAsync(TestKey.Other));
        await FailsAsync("cannot be used: Db:Password cannot be decrypted.", StartAloneAsync(key: null));
    }

    [Fact]
    public async Task An_instance_without_a_key_rejects_a_rollout_of_the_first_secret()
    {
        await ChangeAsync(draft => draft.SetSecret(Name, Plain), rollout: new Rollout());
        using var program = await StartAsync(key: null);
        Assert.Equal("Db:Password cannot be decrypted.", await ReportedAsync(release: 2));
        Assert.Equal(("Hello", null), (program.Configuration["Greeting"], program.Configuration[Name]));
        await Assert.ThrowsAsync<PublishException>(
            () => ChangeAsync(draft => draft.SetReaders([TestKey.Other.Reader], TestKey.Recovery.Private)));
    }

    [Fact]
    public async Task A_copied_secret_is_rejected_by_running_and_starting_instances()
    {
        var stored = (await ChangeAsync(draft => draft.SetSecret(Name, Plain))).Values[Name];
        using var running = await StartAsync(TestKey.Orders);
        await PutAsync(release: 3, "Greeting", stored);
        Assert.Equal("Greeting cannot be decrypted.", await ReportedAsync(release: 3));
        using var started = await StartAsync(TestKey.Orders, options => options.Instance = "two");
        Assert.All(
            [running.Configuration, started.Configuration],
            values => Assert.Equal(("Hello", Plain), (values["Greeting"], values[Name])));
    }

    [Fact]
    public async Task A_secret_in_a_shared_document_does_not_stop_the_services_that_are_not_its_readers()
    {
        await ChangeAsync(draft => draft.SetReaders([TestKey.Recovery.Reader], key: null), _shared);
        await ChangeAsync(draft => draft.SetSecret(Name, Plain), _shared);
        await ChangeAsync(draft => draft.Values["Color"] = "red", _shared);
        foreach (var (key, password) in new[] { (null, null), (TestKey.Orders, null), (TestKey.Recovery, Plain) })
        {
            using var program = await StartAsync(key, options => options.Instance = key?.Reader.Name ?? "keyless");
            Assert.Equal(("red", password), (program.Configuration["Color"], program.Configuration[Name]));
            Assert.Equal(password is null, program.Lines.All.Any(line => line.Contains($"other readers: {Name}")));
        }

        await SaveLastGoodAsync();
        await FailsAsync("belongs to no reader", StartAsync(TestKey.Other));
        await FailsAsync("Password field is required.", StartAsync(null, options => options.Check<Database>("Db")));
    }

    [Fact]
    public async Task An_ordinary_value_with_the_prefix_from_an_earlier_version_keeps_working()
    {
        await PutAsync(release: 2, "Token", "jwe:eyJhbGciOiJkaXIifQ..a.b.c");
        await ChangeAsync(draft => draft.Values["Color"] = "red");
        using var program = await StartAsync(key: null);
        Assert.Equal("jwe:eyJhbGciOiJkaXIifQ..a.b.c", program.Configuration["Token"]);
    }

    [Theory]
    [InlineData("Db:Port", "Db:Port is invalid; the reason is hidden because it may contain a secret.")]
    [InlineData("Db:Options", "Db is invalid; the reason is hidden because it may contain a secret.")]
    [InlineData(null, "Db:Port: The field Port must be between 0 and 9.")]
    public async Task The_reason_of_a_rejection_contains_no_part_of_a_secret(string? secret, string reason)
    {
        await ChangeAsync(draft => draft.SetSecret(Name, Plain));
        using var program = await StartAsync(TestKey.Orders, options => options.Check<Database>("Db"));
        await ChangeAsync(
            secret is null ? draft => draft.Values["Db:Port"] = "10" : draft => draft.SetSecret(secret, Plain));
        Assert.Equal(reason, await ReportedAsync(release: 3));
        Assert.DoesNotContain("horse", string.Concat(program.Lines.All), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task The_message_of_a_failed_handler_is_not_logged()
    {
        using var program = await StartAsync(TestKey.Orders);
        using var handler = ChangeToken.OnChange(
            program.Configuration.GetReloadToken, () => program.Configuration.GetValue<int>(Name));
        await ChangeAsync(draft => draft.SetSecret(Name, Plain));
        var line = await program.Lines.WhenAsync("a handler of changed configuration has failed");
        Assert.Contains("InvalidOperationException; the message is hidden", line, StringComparison.Ordinal);
        Assert.DoesNotContain(Plain, line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_secret_and_a_concurrent_change_of_readers_are_never_both_stored(bool isSecretFirst)
    {
        Action<DocumentDraft> secret = draft => draft.SetSecret(Name, Plain);
        Action<DocumentDraft> readers = draft => draft.SetReaders([TestKey.Other.Reader], key: null);
        var (first, second) = isSecretFirst ? (secret, readers) : (readers, secret);
        var failure = await Assert.ThrowsAsync<PublishException>(() => ChangeAsync(draft =>
        {
            using var stored = new ManualResetEventSlim();
            _ = ChangeAsync(first).ContinueWith(_ => stored.Set(), TaskScheduler.Default);
            stored.Wait();
            second(draft);
        }));
        Assert.Contains("in the meantime", failure.Message, StringComparison.Ordinal);
        var now = await ChangeAsync(_ => { });
        Assert.Equal(isSecretFirst ? (1, 2) : (0, 1), (now.Secrets.Count, now.Readers.Count));
    }

    private static async Task FailsAsync(string problem, Task start) => Assert.Contains(
        problem, (await Assert.ThrowsAsync<ArgumentException>(() => start)).Message, StringComparison.Ordinal);

    private async Task<DocumentDraft> ChangeAsync(
        Action<DocumentDraft> change, string? document = null, Rollout? rollout = null)
    {
        using var connection = (await clusters.GetAsync(ServerKind.Sampan).ConfigureAwait(false)).Connect();
        var publisher = new DocumentPublisher(connection, document ?? _own, "ann", TimeProvider.System);
        return (await publisher.ChangeAsync(change, rollout, note: null, default).ConfigureAwait(false)).Draft;
    }

    // Publishes a release as another client would, without any check.
    private async Task PutAsync(int release, string name, string? value)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync(
            $"/sampan/config/{_own}/releases/{release}",
            $$"""{"base":{{release - 1}},"values":{"{{name}}":{{JsonSerializer.Serialize(value)}} } }""");
        await cluster.PutAsync($"/sampan/config/{_own}/current", $$"""{"release":{{release}},"last":{{release}} }""");
    }

    // Waits until the instance "one" uses or rejects a release. Returns the reason of the rejection.
    private async Task<string?> ReportedAsync(int release)
    {
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        await using var records = new KeyRangeCache(connection, EtcdRange.Key($"/sampan/applied/{_own}/one"));
        while ((await records.ReadNextAsync(default)).Keys.All.Count == 0)
        {
            // The instance writes its record after it has started.
        }

        var instances = await new DocumentReader(connection, _own).WaitForAsync(release, default, default);
        return instances.Single(found => found.Instance is "one").Record.Rejected.GetValueOrDefault(_own)?.Reason;
    }

    // An instance writes its file before its record.
    private async Task SaveLastGoodAsync()
    {
        using var program = await StartAsync(TestKey.Orders);
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        await ReportedAsync((await new DocumentReader(connection, _own).ReadStateAsync(default)).State.Release);
    }

    private async Task<TestProgram> StartAsync(
        TestKey? key, Action<SampanConfigurationOptions>? configure = null, TimeProvider? time = null) =>
        TestProgram.Start(
            (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString(),
            _folder,
            [_shared, _own],
            options =>
            {
                (options.SecretKeyFile, options.StartTimeout) = (key?.Save(_folder), TimeSpan.FromMinutes(1));
                configure?.Invoke(options);
            },
            time);

    private async Task<TestProgram> StartAloneAsync(TestKey? key)
    {
        var time = new EarlyTime();
        var elapsing = time.ElapseAsync(TimeSpan.FromMinutes(1));
        var program = await StartAsync(
            key, options => options.Cluster.Endpoints = [$"http://127.0.0.1:{Ports.Take(1)[0]}"], time);
        await elapsing;
        return program;
    }

    private sealed class Database : IValidatableObject
    {
        [Required]
        public string? Password { get; set; }

        [Range(0, 9)]
        public int Port { get; set; }

        public string? Options { get; set; }

        // Parsers of connection strings also quote a part in another case.
        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
            Options is null ? [] : [new($"unknown keyword {Options.Split(' ')[^1].ToUpperInvariant()}")];
    }
}
