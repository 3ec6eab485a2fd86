using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Sampan.Lives.Tests.Machines;
using Sampan.Messaging;

namespace Sampan.Lives.Tests.Handlers;

/// <summary>Sends the messages, and checks each call, effect and dead letter.</summary>
/// <remarks>
/// After a crash, a key can go back to an earlier message. But it never leaves one out, also not while it repeats
/// messages, so its last effect is that of its last message.
/// </remarks>
internal sealed class Books(World world, Broker broker)
{
    public const int Keys = 8, NoKey = -1;

    // The time in which an instance commits or records a message, even behind a call that hangs.
    private static readonly TimeSpan _recordTime = TimeSpan.FromMinutes(1);

    // The messages share these bytes, so a life fills the budgets of the product with little memory.
    private readonly byte[][] _weights = [[], new byte[50_000], new byte[400_000]];
    private readonly Dictionary<string, Sent> _sent = new(StringComparer.Ordinal);
    private readonly List<Sent>[] _ofKey = [.. Enumerable.Range(0, Keys).Select(_ => new List<Sent>())];
    private readonly int[] _next = new int[Keys];
    private readonly Service?[] _callers = new Service?[Keys];
    private readonly HashSet<Sent> _recorded = [];
    private int _changes;

    public int Count => _sent.Count;

    /// <summary>Whether each message has taken effect or is a dead letter, and each key is at its last one.</summary>
    public bool IsComplete => _sent.Values.All(one => one.IsSettled)
        && Enumerable.Range(0, Keys).All(key => NextOf(key) is null);

    /// <summary>Returns the message with which a key must continue; null if it has none.</summary>
    public Sent? NextOf(int key) => _ofKey[key].ElementAtOrDefault(_next[key]);

    public int CountOf(int key) => _ofKey[key].Count;

    /// <summary>Whether the key of a message has an earlier one whose type a version does not know.</summary>
    public bool HasEarlierType(Sent message, int version) =>
        _ofKey[message.Key].Take(message.Number).Any(earlier => earlier.Version > version);

    public void Send(int key, int version)
    {
        var number = key is NoKey ? Count : CountOf(key);
        var partition = new TopicPartition(Broker.Topic, key is NoKey ? number % 2 : key % 2);
        var sent = new Sent($"{key}/{number}", key, number, version, new(partition, broker.Logs[partition].Count))
        {
            IsRejected = world.Random.Chance(1, 100),
        };
        _sent.Add(sent.Id, sent);
        _ofKey.ElementAtOrDefault(key)?.Add(sent);

        // No handler gets the header with the error, so its size costs no time.
        var value = Service.CreateEvent(version, key, number);
        Headers headers = [new Header(MessageHeaders.Error, world.Choose(_weights))];
        MessageHeaders.Add(headers, MessageHeaders.Id, sent.Id);
        MessageHeaders.Add(
            headers, MessageHeaders.Type, MessageTypes.HeaderOf(value.GetType(), JsonSerializerOptions.Web));
        broker.Append(partition, new()
        {
            Key = key is NoKey ? null : Encoding.UTF8.GetBytes($"customer {key}"),
            Value = JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), JsonSerializerOptions.Web),
            Headers = headers,
        });
    }

    /// <summary>Checks a call of a handler.</summary>
    public Sent Begin(string id, Service service)
    {
        var message = _sent[id];
        RequireTurn(message);
        if (_recorded.Contains(message))
        {
            world.Fail($"The message {id} is repeated, although it was done long before its partition moved.");
        }

        if (message.Key is not NoKey)
        {
            if (_callers[message.Key] is { HasEnded: false })
            {
                world.Fail($"The call for {id} overlaps another call for its key.");
            }

            _callers[message.Key] = service;
        }

        return message;
    }

    public void End(Sent message, Service service)
    {
        if (message.Key is not NoKey && _callers[message.Key] == service)
        {
            _callers[message.Key] = null;
        }
    }

    public void AddEffect(Sent message)
    {
        RequireTurn(message);
        message.IsSettled = true;
        if (message.Key is not NoKey)
        {
            _next[message.Key] = message.Number + 1;
        }
    }

    public void AddDeadLetter(string id)
    {
        var message = _sent[id];
        if (message is { Key: not NoKey, IsRejected: false, IsSkipped: false })
        {
            world.Fail($"The message {id} is a dead letter, but neither its handler nor an administrator chose that.");
        }

        AddEffect(message);
    }

    /// <summary>Expects that a message is never repeated if its instance keeps its partitions for a while.</summary>
    public void ExpectNoRepeat(Sent message)
    {
        var changes = _changes;
        world.Plan(_recordTime, () =>
        {
            if (changes == _changes && !broker.RefusesRecords && message.Key is not NoKey)
            {
                _recorded.Add(message);
            }
        });
    }

    /// <summary>Notes a crash or a rebalance, after which recent messages can be repeated.</summary>
    public void AllowRecentRepeats() => _changes++;

    public void AllowAllRepeats()
    {
        _changes++;
        _recorded.Clear();
    }

    /// <summary>Expects all messages from an offset on again.</summary>
    public void Reset(TopicPartitionOffset offset)
    {
        AllowAllRepeats();
        foreach (var message in _ofKey.SelectMany(messages => messages)
            .Where(one => one.At.TopicPartition == offset.TopicPartition && one.At.Offset >= offset.Offset))
        {
            _next[message.Key] = Math.Min(_next[message.Key], message.Number);
        }
    }

    public IEnumerable<string> Describe() =>
        Enumerable.Range(0, Keys).Select(key => $"key {key}: {CountOf(key)} messages, next at {NextOf(key)?.At}");

    private void RequireTurn(Sent message)
    {
        if (message.Key is not NoKey && message.Number > _next[message.Key])
        {
            world.Fail($"The message {message.Id} overtakes the message {NextOf(message.Key)?.Id}.");
        }
    }

    /// <summary>A message. Only instances from its version on know its type.</summary>
    internal sealed class Sent(string id, int key, int number, int version, TopicPartitionOffset at)
    {
        public string Id => id;

        public int Key => key;

        public int Number => number;

        public int Version => version;

        public TopicPartitionOffset At => at;

        public bool IsRejected { get; init; }

        public bool IsSkipped { get; set; }

        public bool IsSettled { get; set; }
    }
}
