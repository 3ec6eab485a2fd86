using Confluent.Kafka;
using Sampan.Lives.Tests.Machines;
using Sampan.Messaging;

namespace Sampan.Lives.Tests.Handlers;

/// <summary>
/// The life <c>handlers</c>: the instances of a service handle a topic while keys fail, the database restarts,
/// instances crash, and new versions add types of messages. <see cref="Books"/> checks the order of each key.
/// </summary>
internal sealed class Shop
{
    private const int Events = 14, InstancesMax = 3;

    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(10);

    private readonly World _world;
    private readonly Broker _broker;
    private readonly Books _books;
    private readonly Database _database;
    private readonly List<Service> _running = [];
    private readonly List<Service> _started = [];

    // The newest version sends messages of all its types, also after a rollback.
    private int _version;
    private bool _isSending = true;

    private Shop(World world)
    {
        _world = world;
        _broker = new Broker(world);
        _books = new Books(world, _broker);
        _database = new Database(world, _books);
    }

    public static void Run(World world)
    {
        var shop = new Shop(world);
        world.Describe = () => shop._books.Describe().Concat(shop._broker.Records.Values)
            .Concat(shop._broker.Committed.Select(one => $"committed: {one}"));
        world.Ended = () => shop._started.ForEach(service => service.Dispose());
        shop.Live();
    }

    private void Live()
    {
        Start(_version);
        KeepSending();
        Action[] events =
        [
            BreakKey, BreakKey, Flood, Flood, RepairKey, SkipMessage, RestartDatabase, FailSomeCalls, Crash, Crash,
            Scale, Deploy, RollBack, RefuseRecords, RefuseCopies, ResetGroup,
        ];
        for (var i = 0; i < Events; i++)
        {
            var next = _world.Choose(events);
            _world.Note(next.Method.Name);
            next();
            _world.Pass(_world.UpTo(_world.Choose([0.3, 3, 90])));
            RequireSafeOffsets();

            // Otherwise, the next event meets keys that are still catching up.
            if (_world.Random.Chance(1, 2))
            {
                RequireProgress();
            }
        }

        RequireAlarm();
        _world.Note("All is repaired");
        _isSending = false;
        _database.BrokenKeys.Clear();
        _running.FindAll(one => one.Version < _version).ForEach(old => Replace(old, _version));

        // A message without a key can wait an hour for its last retry.
        var isComplete = false;
        for (var minutes = 0; minutes < 120 && !isComplete; minutes++)
        {
            _world.Pass(TimeSpan.FromMinutes(1));
            isComplete = _books.IsComplete && _broker.Records.Count == 0
                && _broker.Logs.All(log => _broker.Committed.GetValueOrDefault(log.Key) == log.Value.Count);
        }

        Assert.True(isComplete, "A message is lost, an offset is not committed, or a record remains.");
        Assert.All(_running, service => Assert.Empty(service.Stalls.FindLasting()));
        _world.Note($"{_books.Count} messages");
    }

    private void KeepSending()
    {
        if (_isSending)
        {
            Send(_world.Random.Chance(1, 100) ? Books.NoKey : _world.Random.NextBelow(Books.Keys));
            _world.Plan(_world.UpTo(1), KeepSending);
        }
    }

    private void Send(int key) => _books.Send(key, _world.Random.NextBelow(_version + 1));

    private void BreakKey()
    {
        if (_database.BrokenKeys.Count < Books.Keys / 2)
        {
            _database.BrokenKeys[_world.Random.NextBelow(Books.Keys)] = _world.Random.Chance(1, 3);
        }
    }

    // Sends about twice as much as the memory of a partition holds.
    private void Flood()
    {
        var key = _world.Choose([.. _database.BrokenKeys.Keys, _world.Random.NextBelow(Books.Keys)]);
        for (var i = 0; i < 120; i++)
        {
            Send(key);
        }
    }

    private void RepairKey()
    {
        foreach (var key in _world.Shuffle(_database.BrokenKeys.Keys).Take(2))
        {
            _database.BrokenKeys.Remove(key);
        }
    }

    private void SkipMessage()
    {
        if (_world.Shuffle(FindHeld()) is [var message, ..])
        {
            message.IsSkipped = true;
            _broker.Skipped.Add(message.Id);
        }
    }

    private void RestartDatabase()
    {
        _database.IsDown = true;
        Meanwhile(seconds: _world.Choose([2, 120]));
        _database.IsDown = false;
    }

    private void FailSomeCalls()
    {
        _database.IsFlaky = true;
        Meanwhile(seconds: 60);
        _database.IsFlaky = false;
    }

    private void RefuseRecords()
    {
        _broker.RefusesRecords = true;
        Meanwhile(seconds: 40);
        _broker.RefusesRecords = false;
        _books.AllowAllRepeats();
    }

    // The second exception is that of a producer which is built while its certificate changes.
    private void RefuseCopies()
    {
        _broker.SendFailure = _world.Choose<Exception>(
            [new KafkaException(ErrorCode.Local_MsgTimedOut), new InvalidOperationException("No certificate.")]);
        SkipMessage();
        Meanwhile(seconds: 60);
        _broker.SendFailure = null;
    }

    // Lets a fault last, and often moves the partitions during it.
    private void Meanwhile(int seconds)
    {
        _world.Pass(_world.UpTo(seconds / 2.0));
        if (_broker.RefusesRecords)
        {
            _books.AllowAllRepeats();
        }

        _world.Choose<Action>([Crash, Scale, Flood])();
        _world.Pass(_world.UpTo(seconds / 2.0));
    }

    private void Crash()
    {
        var service = _world.Choose(_running);
        service.Kill();
        _running.Remove(service);
        _books.AllowRecentRepeats();
        _world.Pass(_world.UpTo(10));
        Start(service.Version);
    }

    private void Scale()
    {
        if (_running.Count < InstancesMax && (_running.Count == 1 || _world.Random.Chance(1, 2)))
        {
            Start(_version);
        }
        else
        {
            Stop(_world.Choose(_running));
        }
    }

    // Some old instances can remain until a later deployment.
    private void Deploy()
    {
        _version = Math.Min(_version + 1, Service.VersionMax);
        foreach (var old in _world.Shuffle(_running).Take(1 + _world.Random.NextBelow(InstancesMax)))
        {
            Replace(old, _version);
        }
    }

    private void RollBack() => Replace(_world.Choose(_running), Math.Max(_version - 1, 0));

    private void ResetGroup()
    {
        _running.ToList().ForEach(Stop);
        var partition = new TopicPartition(Broker.Topic, _world.Random.NextBelow(2));
        var offset = Math.Max(_broker.Committed.GetValueOrDefault(partition) - 1 - _world.Random.NextBelow(50), 0);

        // The group cannot tell a reset from its own commit of the same offset.
        var record = HoldRecord.Parse(_broker.Records.GetValueOrDefault(partition, string.Empty));
        if (record?.AppliesTo(offset) != true)
        {
            _broker.Committed[partition] = offset;
            _books.Reset(new(partition, offset));
        }

        Start(_version);
    }

    private void Replace(Service old, int version)
    {
        Start(version);
        _world.Pass(_world.UpTo(20));
        Stop(old);
    }

    private void Start(int version)
    {
        var service = new Service(_world, _broker, _books, _database, version);
        _running.Add(service);
        _started.Add(service);
        service.Start();
        Rebalance();
    }

    private void Stop(Service service)
    {
        service.BeginStop();
        if (!_world.RunUntil(() => service.IsIdle, TimeSpan.FromSeconds(0.5)))
        {
            Rebalance();
            _world.Await(() => service.IsIdle);
        }

        service.Revoke();
        service.Kill();
        _running.Remove(service);
        Rebalance();
    }

    private void Rebalance()
    {
        _books.AllowRecentRepeats();
        _running.ForEach(service => service.Revoke());
        var members = _running.FindAll(service => !service.IsStopping);
        if (members.Count > 0)
        {
            foreach (var assignment in _broker.Logs.Keys.GroupBy(_ => _world.Choose(members)))
            {
                assignment.Key.Assign([.. assignment]);
            }
        }
    }

    private bool IsHeld(Books.Sent message) => _database.BrokenKeys.ContainsKey(message.Key)
        || _running.Exists(service => service.Has(message.At.TopicPartition) && service.Version < message.Version);

    private IEnumerable<Books.Sent> FindHeld() =>
        Enumerable.Range(0, Books.Keys).Select(_books.NextOf).OfType<Books.Sent>().Where(IsHeld);

    // A consumer that knows no records, such as one of an earlier release, starts at the committed offset.
    private void RequireSafeOffsets() => Assert.All(
        Enumerable.Range(0, Books.Keys).Select(_books.NextOf).OfType<Books.Sent>(),
        open => Assert.InRange(_broker.Committed.GetValueOrDefault(open.At.TopicPartition), 0, open.At.Offset.Value));

    // However much waits for the held keys, each other key must reach the messages that it has now.
    private void RequireProgress()
    {
        var counts = Enumerable.Range(0, Books.Keys).Select(_books.CountOf).ToArray();
        Assert.True(
            _world.RunUntil(() => Enumerable.Range(0, Books.Keys).All(HasArrived), _patience),
            "A key that does not fail makes no progress.");

        bool HasArrived(int key) => _books.NextOf(key) is not { } next || next.Number >= counts[key] || IsHeld(next)
            || IsHeldInRepeat(next);
    }

    // An instance that repeats earlier messages of a key can be held by one of these.
    private bool IsHeldInRepeat(Books.Sent next) => _running.Exists(service => service.Has(next.At.TopicPartition)
        && service.Version < _version
        && service.Stalls.FindLasting().Count > 0
        && _books.HasEarlierType(next, service.Version));

    private void RequireAlarm()
    {
        _world.Pass(TimeSpan.FromMinutes(2));
        if (FindHeld().Any())
        {
            Assert.True(
                _world.RunUntil(() => _running.Exists(service => service.Stalls.FindLasting().Count > 0), _patience),
                "A key is held without an alarm.");
        }
    }
}
