using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using System.Threading.Channels;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Tenants;
using Sampan.Testing;
using Sampan.TestSupport;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>A busy key, a slow tenant, a deployment and another environment delay only themselves.</summary>
[Trait("Level", "Slow")]
public sealed class NeighborTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private static readonly TimeSpan _soon = TimeSpan.FromMilliseconds(20);

    private readonly string _topic = $"orders-{Guid.NewGuid():N}";
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_key_with_thousands_of_waiting_messages_delays_no_other_key()
    {
        await using var app = await StartAsync(
            queue, one => Add(one), (message, _) => message.Key is "busy" ? _released.Task : Task.CompletedTask);
        await Task.WhenAll(Enumerable.Range(0, 3000).Select(number => app.SendAsync(_topic, "busy", number)));
        await Task.WhenAll(Enumerable.Range(0, 30).Select(number => app.SendAsync(_topic, $"c{number}", 0)));

        await app.HandledAsync(30);
        _released.SetResult();
        Assert.Equal(Enumerable.Range(0, 3000), (await app.HandledAsync(3000)).Select(one => one.Value.Number));
    }

    [Fact]
    public async Task A_skipped_message_becomes_a_dead_letter_and_frees_its_key()
    {
        await using var app = await StartAsync(
            queue,
            one => Add(one).Group(_topic).RetryAfter(TimeSpan.FromHours(1)),
            (message, _) => message.Value.Number == 1 ? throw new IOException() : Task.CompletedTask);
        await app.Sender.SendAsync(_topic, new Order("ann", 1), "ann", new MessageOptions { Id = "a/1" }, default);
        await app.SendAsync(_topic, "ann", 2);
        await app.Log.WhenAsync("retry in 01:00:00");

        var cluster = app.Services.GetRequiredService<EtcdConnection>();
        Assert.True(await SkipRequests.RequestAsync(cluster, _topic, _topic, "a/1", default).WaitAsync(Limit));
        await app.Sender.SendAsync(_topic, new Order("ann", 3), "ann", new MessageOptions { Id = "a/1" }, default);
        Assert.Equal([2, 3], (await app.HandledAsync(2)).Select(one => one.Value.Number));
        Assert.Contains("\"number\":1", (await queue.ReadAsync($"{_topic}.{_topic}.dead", 1))[0].Value);
    }

    // A message that crashes the process must not reach the handler after the next start.
    [Fact]
    public async Task A_new_instance_knows_a_skipped_message_before_its_first_call()
    {
        var options = new EtcdClientOptions { Endpoints = { queue.Server.Endpoint } };
        using var cluster = new EtcdConnection(options, new ManualTime(), NullLogger.Instance);
        await cluster.WriteAsync(new EtcdTransaction().Put($"/sampan/skips/shop/{_topic}/7f", "a/1", 0), default);
        var skipped = new SkippedMessages(cluster, new HandlerSettings(_topic) { Group = "shop" });
        Assert.True(await skipped.ContainsAsync(
            new() { Message = new() { Headers = [new Header(MessageHeaders.Id, "a/1"u8.ToArray())] } }));
    }

    [Fact]
    public async Task Tenants_whose_calls_hang_leave_calls_for_the_others()
    {
        CurrentTenant? tenant = null;
        await using var app = await StartAsync(queue, one => Add(one), (_, _) =>
            tenant?.Name is "acme" && Activity.Current?.GetBaggageItem("plan") is "gold, 1=1"
                ? Task.CompletedTask
                : _released.Task);
        tenant = app.Services.GetRequiredService<CurrentTenant>();
        using var request = new Activity("request").AddBaggage("plan", "gold, 1=1").Start();
        foreach (var name in (string[])["slow", "slower", "acme"])
        {
            using var entered = tenant.Enter(name);
            await Task.WhenAll(Enumerable.Range(0, 100).Select(number => app.SendAsync(_topic, $"{name}{number}", 0)));
        }

        Assert.All(await app.HandledAsync(100), one => Assert.StartsWith("acme", one.Key, StringComparison.Ordinal));
        _released.SetResult();
        await app.HandledAsync(200);
    }

    [Fact]
    public async Task The_messages_of_a_suspended_tenant_wait_without_using_their_retries()
    {
        var (map, calls) = (new Map(), 0);
        await using var app = await StartAsync(
            queue,
            services => Add(services.AddSingleton<ITenantMap>(map)).RetryAfter(_soon),
            (_, _) => map.IsResumed || (map.IsResumed = ++calls == 4) ? Task.CompletedTask : throw new IOException());
        using (app.Services.GetRequiredService<CurrentTenant>().Enter("acme"))
        {
            await app.SendAsync(_topic, "ann", 1);
        }

        var message = (await app.HandledAsync(1))[0];
        Assert.Equal((1, 0), (message.Attempt, message.Headers.Count));
    }

    [Fact]
    public async Task New_instances_stop_only_the_partition_of_a_long_call_which_runs_once()
    {
        var reports = new ConcurrentQueue<int>();
        var handled = Channel.CreateUnbounded<Order>();
        await using var first = await StartAsync(queue, AddBoth, HandleAsync);
        await first.SendAsync($"{_topic}-reports", "report", 0);
        await Poll.UntilAsync(() => !reports.IsEmpty);
        await first.SendAsync($"{_topic}-reports", "report", 1);
        await using var second = await StartAsync(queue, AddBoth, HandleAsync);
        await using var third = await StartAsync(queue, AddBoth, HandleAsync);
        await third.Log.WhenAsync($"partitions of {_topic}-reports");

        await Task.WhenAll(Enumerable.Range(0, 30).Select(number => first.SendAsync(_topic, $"c{number}", 0)));
        using var limit = new CancellationTokenSource(Limit);
        await handled.Reader.ReadAllAsync(limit.Token).Distinct().Take(30).CountAsync();
        Assert.Equal([0], reports);
        _released.SetResult();
        await handled.Reader.ReadAllAsync(limit.Token).FirstAsync(order => order is ("report", 1));
        Assert.Equal([0, 1], reports);

        void AddBoth(IServiceCollection services)
        {
            Add(services).Group(_topic);
            services.AddMessageHandler<Order, Handler>($"{_topic}-reports").Group(_topic).TimeLimit(2 * Limit);
        }

        async Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
        {
            if (message.Key is "report")
            {
                reports.Enqueue(message.Value.Number);
                await _released.Task;
            }

            handled.Writer.TryWrite(message.Value);
        }
    }

    [Fact]
    public async Task An_instance_that_stops_during_a_long_call_gives_up_its_other_partitions()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = await StartAsync(
            queue,
            services => Add(services.Configure<HostOptions>(host => host.ShutdownTimeout = 2 * Limit)).Group(_topic),
            (_, _) => begun.TrySetResult() ? _released.Task : Task.CompletedTask);
        await first.SendAsync(_topic, "long", 0);
        await begun.Task.WaitAsync(Limit);
        await using var second = await StartAsync(queue, services => Add(services).Group(_topic));
        var stopping = first.DisposeAsync();

        // The second instance then has three partitions of the topic, and shares those of the retries.
        await Poll.UntilAsync(() => second.Log.All.Any(line => line.Contains("handles 4", StringComparison.Ordinal)
            || line.Contains("handles 5", StringComparison.Ordinal)));
        _released.SetResult();
        await stopping;
        await second.SendAsync(_topic, "long", 1);
        Assert.Equal(1, (await second.HandledAsync(1))[0].Value.Number);
    }

    [Fact]
    public async Task Partitions_are_not_locked_for_a_member_of_an_earlier_release_which_would_ignore_that()
    {
        await using var app = await StartAsync(queue, services => Add(services).Group(_topic));
        await app.Log.WhenAsync("this instance handles");
        var handovers = new Handovers(
            app.Services.GetRequiredService<QueueClient>(),
            app.Services.GetRequiredService<EtcdSharedSession>(),
            new HandlerSettings(_topic) { Group = _topic });
        TopicPartition[] partitions = [new(_topic, 1), new(_topic, 10)];
        await Poll.UntilAsync(() => handovers.TryLock(partitions[1..]));
        Assert.Equal(partitions[1..], handovers.FindLocked(partitions));
        await Poll.UntilAsync(() => handovers.TryUnlock(partitions[1]));

        using var earlier = new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig { BootstrapServers = queue.Server.KafkaAddress, GroupId = _topic }).Build();
        earlier.Subscribe(_topic);
        await Poll.UntilAsync(() => earlier.Consume(_soon) is null && earlier.Assignment.Count > 0);
        Assert.False(handovers.TryLock(partitions));
        earlier.Close();
    }

    [Fact]
    public async Task Another_environment_needs_a_prefix_and_then_has_its_own_messages()
    {
        await using var production = await StartAsync(queue, services => Add(services).Group(_topic));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => StartAsync(queue, services => Add(services).Group(_topic), environment: ("/staging", "")));
        Assert.Contains("Root /staging", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("Root /sampan", refusal.Message, StringComparison.Ordinal);

        await using var staging = await StartAsync(
            queue, services => Add(services).Group(_topic), environment: ("/staging", "staging-"));
        await staging.SendAsync(_topic, "ann", 1);
        await production.SendAsync(_topic, "ann", 2);
        await staging.SendAsync(_topic, "ann", 3);
        Assert.Equal([1, 3], (await staging.HandledAsync(2)).Select(message => message.Value.Number));
        Assert.Equal(2, (await production.HandledAsync(1))[0].Value.Number);
    }

    [Fact]
    public async Task A_handler_without_progress_is_degraded_and_has_an_alarm_until_it_continues()
    {
        var time = new ManualTime();
        await using var app = await StartAsync(
            queue,
            services => Add(services.AddSingleton(new Stalls(time))).RetryAfter(_soon),
            (_, _) => _released.Task.IsCompleted ? Task.CompletedTask : throw new IOException("no boxes"));
        var health = app.Services.GetRequiredService<HealthCheckService>();
        var alarms = new ClusterAlarms(app.Services.GetRequiredService<EtcdConnection>());
        await app.SendAsync(_topic, "ann", 1);
        await app.Log.WhenAsync("attempt 2 at message");
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);

        await UntilAlarmAsync(isRaised: true);
        var report = await health.CheckHealthAsync();
        Assert.Equal(HealthStatus.Degraded, report.Status);
        Assert.EndsWith("no boxes", report.Entries["sampan-messages"].Description, StringComparison.Ordinal);

        _released.SetResult();
        await UntilAlarmAsync(isRaised: false);
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);

        async Task UntilAlarmAsync(bool isRaised)
        {
            using var limit = new CancellationTokenSource(Limit);
            while ((await alarms.ReadAsync(limit.Token)).Any(one => one.Name == $"handlers.{_topic}.shop") != isRaised)
            {
                time.Advance(Stalls.Patience);
            }
        }
    }

    private MessageHandlerBuilder Add(IServiceCollection services) =>
        services.AddMessageHandler<Order, Handler>(_topic).TimeLimit(2 * Limit);

    private sealed class Map : ITenantMap
    {
        public bool IsResumed { get; set; }

        public string Name => "crm";

        public bool HasUsers => false;

        public IReadOnlyList<string> Shards => ["acme"];

        public Tenant Describe(string name) => new(name, Name, "1");

        public bool IsSuspended(string name) => !IsResumed;

        public string? FindShard(string database) => null;

        public Task<DbConnection> OpenAsync(string shard, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
