using System.Globalization;
using System.Text;
using Sampan.Tenants;
using Sampan.Transactional;

namespace Sampan.Inbox;

/// <summary>One arrival of a message, a step or a request, as an inbox records it.</summary>
internal sealed class InboxCall
{
    /// <summary>The end of the name of a step that confirms a reservation.</summary>
    public const string ConfirmSuffix = ".confirm";

    private InboxCall(Kinds kind, string id, string step)
    {
        Kind = kind;
        Id = id;
        Step = step;
    }

    /// <summary>What has arrived.</summary>
    public enum Kinds
    {
        /// <summary>A message for a consumer group.</summary>
        Message = 0,

        /// <summary>A step whose refusal is final, so that a late duplicate must not take effect.</summary>
        Step = 1,

        /// <summary>A step that is called again after a refusal.</summary>
        RequiredStep = 2,

        /// <summary>The undo of a step.</summary>
        Undo = 3,

        /// <summary>A request with an idempotency key.</summary>
        Request = 4,
    }

    /// <summary>Who has chosen the ID of a step, which decides how far it is unique.</summary>
    public enum Origins
    {
        /// <summary>The application or its client, within one environment.</summary>
        Application = 0,

        /// <summary>Another service, which has sent a UUID.</summary>
        Remote = 1,

        /// <summary>This application, which calls its own code with a UUID.</summary>
        Local = 2,
    }

    /// <summary>What has arrived.</summary>
    public Kinds Kind { get; }

    /// <summary>The ID that all duplicates share. The inbox has it in the column <c>saga</c>.</summary>
    public string Id { get; }

    /// <summary>The name of the step, or the topic and the group of a message.</summary>
    public string Step { get; }

    /// <summary>Who has chosen the ID.</summary>
    public Origins Origin { get; private init; }

    /// <summary>The tenant within which the ID is unique; null if it is unique among all tenants.</summary>
    public Tenant? IdOwner { get; private init; }

    /// <summary>How much longer than usual the inbox keeps the call, because its saga waits before an undo.</summary>
    public TimeSpan Keep { get; private init; }

    /// <summary>For an undo: a time before which its step was not called; null for the start of the saga.</summary>
    public DateTimeOffset? Since { get; private init; }

    /// <summary>The class of a message; null if it has none.</summary>
    public string? MessageType { get; private init; }

    /// <summary>The type that the first handler of a message reads; empty if it reads any type.</summary>
    public string HandledAs { get; set; } = string.Empty;

    /// <summary>Returns whether the group of a message has a handler that reads a type.</summary>
    public Func<string, bool> HasHandlerOf { get; set; } = _ => true;

    /// <summary>The groups of a message's handlers.</summary>
    public IReadOnlyList<HandlerGroupName> Groups { get; set; } = [];

    /// <summary>The transactions that the application runs for this arrival.</summary>
    public InboxUses Uses { get; } = new();

    /// <summary>Whether this is an undo.</summary>
    public bool IsUndo => Kind == Kinds.Undo;

    /// <summary>Returns the delivery of a message to a topic and group.</summary>
    public static InboxCall OfMessage(string id, string receiver, Tenant? tenant, string? type) =>
        new(Kinds.Message, id, receiver) { IdOwner = tenant is { IsUser: false } ? tenant : null, MessageType = type };

    /// <summary>Returns a step, or its undo.</summary>
    public static InboxCall OfStep(
        Kinds kind, string id, string step, Origins origin, TimeSpan keep = default, DateTimeOffset? since = null) =>
        new(kind, id, step) { Origin = origin, Keep = keep, Since = since };

    /// <summary>Returns a request with an idempotency key.</summary>
    public static InboxCall OfRequest(string id) => new(Kinds.Request, id, "request");

    /// <summary>Returns the JSON of a result for the inbox; null if there is none. Throws if it is too large.</summary>
    public string? WriteResult(WorkResult result)
    {
        var json = result.WriteJson();
        return Encoding.UTF8.GetByteCount(json ?? string.Empty) is var size and > WorkResult.JsonBytesMax
            ? throw new InvalidOperationException(
                $"The result of {Step} has {size:N0} bytes as JSON; it can have {WorkResult.JsonBytesMax:N0}.")
            : json;
    }

    /// <summary>Returns when the step can have been called first; null if the ID does not tell.</summary>
    public DateTime? FindStart() => Since?.UtcDateTime ?? FindCreation();

    // UUIDs of version 7 contain their time.
    private DateTime? FindCreation() => Guid.TryParse(Id, out var uuid) && uuid.Version == 7
        ? DateTime.UnixEpoch.AddMilliseconds(
            long.Parse(uuid.ToString("N").AsSpan(0, 12), NumberStyles.HexNumber, CultureInfo.InvariantCulture))
        : null;
}
