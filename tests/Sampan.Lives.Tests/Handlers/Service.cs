extern alias client;

using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Lives.Tests.Machines;
using Sampan.Messaging;
using Sampan.Outbox;

namespace Sampan.Lives.Tests.Handlers;

/// <summary>
/// One instance of a service. It has the product's code from the consumer's partitions to the handler, and imitates the
/// loop of <see cref="TopicConsumer"/>.
/// </summary>
internal sealed class Service : ISkippedMessages, IHandovers, IHoldRecords, IDisposable
{
    /// <summary>Each version adds a type of message.</summary>
    public const int VersionMax = 3;

    private readonly World _world;
    private readonly Broker _broker;
    private readonly Books _books;
    private readonly KafkaClient _client;
    private readonly ActivitySource _activities = new("lives");
    private readonly Meter _meter = new("lives");
    private readonly ServiceProvider _services;
    private readonly MessageDelivery _delivery;
    private readonly Rereader _rereader;
    private readonly OwnedPartitions _owned;

    public Service(World world, Broker broker, Books books, Database database, int version)
    {
        _world = world;
        _broker = broker;
        _books = books;
        Version = version;
        Time = new Clock(world, this);
        Stalls = new Stalls(Time);
        _client = new KafkaClient(world, broker);
        _services = new ServiceCollection().AddMessaging().AddSingleton(database).AddSingleton(new Caller(this))
            .BuildServiceProvider();
        var settings = new HandlerSettings(Broker.Topic)
        {
            Group = Broker.Group,
            ChosenConcurrency = world.Choose([4, 16]),
            ChosenTimeLimit = TimeSpan.FromSeconds(10),
        };
        var context = new HandlerContext
        {
            Settings = settings,
            Time = Time,
            Logger = NullLogger.Instance,
            Stalls = Stalls,
            Tenants = _services.GetRequiredService<client::Sampan.CurrentTenant>(),
            Activities = _activities,
            Durations = _meter.CreateHistogram<double>("durations"),
            HeldKeys = _meter.CreateUpDownCounter<long>("held"),
            SendCopy = SendCopyAsync,
        };
        var group = new HandlerGroup(_services, JsonSerializerOptions.Web, settings);
        IHandlerCall[] calls = [CallOf<Placed>(), CallOf<Discounted>(), CallOf<Billed>(), CallOf<Refunded>()];
        Array.ForEach(calls[..(version + 1)], group.Add);
        _delivery = new MessageDelivery(context, this, group.CallAsync);
        _rereader = new Rereader(context, () => new KafkaClient(world, broker).Consumer);

        // The simulation has one thread, so a rebalance cannot wait for calls.
        _owned = new OwnedPartitions(context, _delivery, this, this, _rereader) { Grace = TimeSpan.Zero };

        IHandlerCall CallOf<T>()
            where T : IEvent => new HandlerCall<T, Handler<T>>(_services, JsonSerializerOptions.Web, settings);
    }

    /// <summary>The value of a message. The keys are numbered, and so are the messages of each key.</summary>
    internal interface IEvent
    {
        int Key { get; }

        int Number { get; }
    }

    public int Version { get; }

    /// <summary>Its timers do not fire after the process has ended.</summary>
    public TimeProvider Time { get; }

    public Stalls Stalls { get; }

    public bool HasEnded { get; private set; }

    public bool IsStopping { get; private set; }

    /// <summary>Whether an instance that stops has no more calls.</summary>
    public bool IsIdle => _owned.IsIdle;

    /// <summary>Returns a value of the type that a version has added.</summary>
    public static IEvent CreateEvent(int version, int key, int number) => version switch
    {
        0 => new Placed(key, number),
        1 => new Discounted(key, number),
        2 => new Billed(key, number),
        _ => new Refunded(key, number),
    };

    public bool Has(TopicPartition partition) => _client.Has(partition);

    public void Start() => Poll(round: 0);

    public void Assign(List<TopicPartition> partitions)
    {
        _owned.Assign(partitions);
        _client.Assign(partitions);
    }

    public void Revoke()
    {
        _owned.Revoke(_client.Consumer, isLost: false);
        _client.Unassign();
    }

    public void BeginStop()
    {
        IsStopping = true;
        _owned.Close();
    }

    /// <summary>Ends the process, whatever it is doing. Its locks remain until their lease expires.</summary>
    public void Kill()
    {
        HasEnded = true;
        _world.Plan(_world.UpTo(10), () => _broker.Locks.RemoveAll(one => one.Holder == this));
    }

    public void Dispose()
    {
        _meter.Dispose();
        _activities.Dispose();
        _delivery.Dispose();
        _services.Dispose();
    }

    public ValueTask<bool> ContainsAsync(ConsumeResult<byte[]?, byte[]?> received) =>
        new(_broker.Skipped.Count > 0 && _broker.Skipped.Contains(MessageHeaders.IdOf(received)));

    public Task ConfirmAsync(ConsumeResult<byte[]?, byte[]?> received, CancellationToken stop)
    {
        _broker.Skipped.Remove(MessageHeaders.IdOf(received));
        return Task.CompletedTask;
    }

    public bool TryLock(IEnumerable<TopicPartition> partitions)
    {
        _broker.Locks.AddRange(partitions.Select(partition => (partition, this)));
        return true;
    }

    public bool TryUnlock(TopicPartition partition)
    {
        _broker.Locks.RemoveAll(one => one.Partition == partition);
        return true;
    }

    public HashSet<TopicPartition> FindLocked(IEnumerable<TopicPartition> partitions) =>
        [.. partitions.Intersect(_broker.Locks.Select(one => one.Partition))];

    public Dictionary<TopicPartition, string>? TryRead(IReadOnlyList<TopicPartition> partitions) =>
        _broker.RefusesRecords ? null : _broker.Records.Where(one => partitions.Contains(one.Key)).ToDictionary();

    public bool TryWrite(TopicPartition partition, string? text)
    {
        // A write without an answer can take effect.
        if (!_broker.RefusesRecords || _world.Random.Chance(1, 2))
        {
            _broker.Records.Remove(partition);
            if (text is not null)
            {
                _broker.Records[partition] = text;
            }
        }

        return !_broker.RefusesRecords;
    }

    private void Poll(int round)
    {
        if (HasEnded)
        {
            return;
        }

        // Either reader can be far ahead of the other.
        for (var left = _world.Random.NextBelow(30); left > 0 && _client.Consume() is { } received; left--)
        {
            _owned.Add(_client.Consumer, received);
        }

        var rereads = _world.Random.NextBelow(60);
        while (rereads > 0 && _rereader.MaybeRead())
        {
            rereads--;
        }

        _owned.Maintain(_client.Consumer);
        if (round % 10 == 0)
        {
            _client.CommitStored();
        }

        _world.Plan(TimeSpan.FromMilliseconds(100), () => Poll(round + 1));
    }

    private async Task SendCopyAsync(
        string topic, Message<byte[]?, byte[]?> copy, TimeSpan? delay, CancellationToken stop)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(5), Time, stop);
        if (HasEnded)
        {
            return;
        }

        if (_broker.SendFailure is { } failure)
        {
            throw failure;
        }

        if (delay is { } time)
        {
            _world.Plan(time, () => _broker.Append(new(topic, 0), copy));
        }
        else
        {
            _books.AddDeadLetter($"{MessageHeaders.Find(copy, MessageHeaders.Id)}");
        }
    }

    private sealed record Placed(int Key, int Number) : IEvent;

    private sealed record Discounted(int Key, int Number) : IEvent;

    private sealed record Billed(int Key, int Number) : IEvent;

    private sealed record Refunded(int Key, int Number) : IEvent;

    private sealed record Caller(Service Service);

    private sealed class Handler<T>(Database database, Caller caller) : IMessageHandler<T>
        where T : IEvent
    {
        public Task HandleAsync(ReceivedMessage<T> message, CancellationToken stop) =>
            database.HandleAsync(caller.Service, message.Id, stop);
    }

    private sealed class Clock(World world, Service service) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => world.Timeline.Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new Timer();
            world.Plan(dueTime, () =>
            {
                if (!timer.IsDisposed && !service.HasEnded)
                {
                    callback(state);
                }
            });
            return timer;
        }
    }

    private sealed class Timer : ITimer
    {
        public bool IsDisposed { get; private set; }

        // Delays and time limits set their timers once. A life must fail if delivery begins to change one.
        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => IsDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
