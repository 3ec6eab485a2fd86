using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Base;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Tests;

/// <summary>A catalog with a coordinator, a clock, and the topic "orders". The test decides when saves apply.</summary>
internal sealed class TestCatalog
{
    public const string Group = "packing";
    public const int SessionMs = 10_000;
    public const int RebalanceMs = 60_000;

    private readonly Dictionary<long, ConsumerAnswer> _answers = [];
    private long _lastTicket;
    private ulong _run;

    public TestCatalog()
    {
        Coordinator = new ConsumerCoordinator([], _run, Now);
        Apply(new CreateTopic("orders", 2, [], [7]));
    }

    public static JsonTypeInfo<CatalogState> StateJson { get; } =
        CatalogCommands.CreateSet().Json.GetTypeInfo<CatalogState>();

    public CatalogState State { get; private set; } = new();

    public ConsumerCoordinator Coordinator { get; private set; }

    public TimeSpan InitialDelay { get; set; }

    public Instant Now { get; private set; }

    public static Consumer NewConsumer(string id = "", string? instance = null, string topic = "orders") => new(
        id, instance, "app", "127.0.0.1", SessionMs, RebalanceMs, [new("range", Subscription(topic))], []);

    public static byte[] Subscription(string topic) =>
        [0, 1, 0, 0, 0, 1, 0, (byte)topic.Length, .. Encoding.UTF8.GetBytes(topic)];

    public static MemberClaim ClaimOf(ConsumerAnswer joined, string? instance = null) =>
        new(Group, joined.Generation, joined.MemberId, instance);

    public TResult Apply<TResult>(ICommand<CatalogState, TResult> command) =>
        command.Apply(State, new CommandContext(default, DateTimeOffset.UnixEpoch.AddDays(1).AddTicks(Now.Ticks)));

    public void Advance(long milliseconds)
    {
        Now = Now.After(TimeSpan.FromMilliseconds(milliseconds));
        Coordinator.Tick(Now);
    }

    /// <summary>Another member leads, and knows only a snapshot of the state.</summary>
    public void ChangeLeader()
    {
        State = JsonSerializer.Deserialize(JsonSerializer.Serialize(State, StateJson), StateJson) ?? new();
        Coordinator = new ConsumerCoordinator(ConsumerCoordinator.CopyMemberships(State), ++_run, Now);
    }

    public void Save()
    {
        while (Coordinator.Output.Saves is [var save, ..])
        {
            Coordinator.Output.Saves.RemoveAt(0);
            Apply(save.ToProposal());
            Coordinator.Saved(save, Now);
        }
    }

    public long Send(MemberHeartbeat request)
    {
        Coordinator.View = CatalogView.Of(State, Coordinator.View);
        Coordinator.Heartbeat(++_lastTicket, request, Now);
        return _lastTicket;
    }

    public long Join(Consumer consumer, bool getsIdFirst = false, string group = Group, string type = "consumer")
    {
        var request = new JoinRequest(group, type, consumer, getsIdFirst) { InitialDelay = InitialDelay };
        Coordinator.Join(++_lastTicket, request, Now);
        return _lastTicket;
    }

    /// <summary>The member that assigns gives each member its own ID as the assignment.</summary>
    public long Sync(ConsumerAnswer joined, int paddingBytes = 0)
    {
        var assignments = joined.Members.ToDictionary(
            member => member.Id,
            member => Encoding.UTF8.GetBytes(member.Id + new string(' ', paddingBytes)),
            StringComparer.Ordinal);
        Coordinator.Sync(++_lastTicket, new SyncRequest(ClaimOf(joined), null, null, assignments), Now);
        return _lastTicket;
    }

    public long Leave(MemberClaim member)
    {
        Coordinator.Leave(++_lastTicket, member, Now);
        return _lastTicket;
    }

    public ConsumerError Heartbeat(ConsumerAnswer joined, string? instance = null) =>
        Coordinator.Heartbeat(ClaimOf(joined, instance), Now);

    public ConsumerError Commit(int generation, int partition = 0, string text = "", string group = Group) =>
        Apply(new CommitOffsets(group, generation, [new("orders", [new(partition, 42, text)])]))[0];

    public bool IsWaiting(long ticket)
    {
        // Add throws if a request gets a second answer.
        Coordinator.Output.Answers.ForEach(answer => _answers.Add(answer.Ticket, answer));
        Coordinator.Output.Answers.Clear();
        return !_answers.ContainsKey(ticket);
    }

    public ConsumerAnswer AnswerTo(long ticket)
    {
        Assert.False(IsWaiting(ticket));
        return _answers[ticket];
    }

    /// <summary>Returns the joins of two members of a stable group. The first one assigns.</summary>
    public (ConsumerAnswer First, ConsumerAnswer Second) StartTwo(string? firstInstance = null)
    {
        var id = AnswerTo(Join(NewConsumer(instance: firstInstance))).MemberId;
        var second = Join(NewConsumer());
        var first = AnswerTo(Join(NewConsumer(id, firstInstance)));
        Sync(first);
        Save();
        return (first, AnswerTo(second));
    }
}
