using System.Diagnostics;
using System.Diagnostics.Contracts;
using Sampan.Regions.Protocol;

namespace Sampan;

/// <summary>
/// One operation of an atomic write, which sees the effects of the operations before it. It has at most one condition,
/// except that <see cref="IfPresent"/> can be combined with a condition on a number.
/// </summary>
/// <remarks>
/// With <c>using static Sampan.KeyWrite;</c> a write reads as
/// <c>store.WriteAsync(Put("account/1/balance", "70").IfRevision(12), Append("account/1/log", "-30;"))</c>.
/// </remarks>
public readonly record struct KeyWrite
{
    private KeyWrite(WriteOperation operation) => Operation = operation;

    /// <summary>The operation in the form of the region.</summary>
    internal WriteOperation Operation { get; }

    // Whether this is a message whose topic still lacks the prefix of the environment.
    private bool NeedsPrefix { get; init; }

    /// <summary>Sets the value of a key.</summary>
    [Pure]
    public static KeyWrite Put(Bytes key, Bytes value) => new(WriteOperation.Put(key.Memory, value.Memory));

    /// <summary>Adds bytes to the end of a value. An absent key counts as empty.</summary>
    [Pure]
    public static KeyWrite Append(Bytes key, Bytes value) => new(WriteOperation.Append(key.Memory, value.Memory));

    /// <summary>Adds to a number, which is stored as decimal text. An absent key counts as 0.</summary>
    [Pure]
    public static KeyWrite Add(Bytes key, long number) => new(WriteOperation.Add(key.Memory, number));

    /// <summary>Deletes a key, if it exists.</summary>
    [Pure]
    public static KeyWrite Delete(Bytes key) => new(WriteOperation.Delete(key.Memory));

    /// <summary>Leaves a key as it is. Add a condition to it, or <see cref="ReturnPrevious"/> to read it.</summary>
    [Pure]
    public static KeyWrite Check(Bytes key) => new(WriteOperation.Check(key.Memory));

    /// <summary>
    /// Sends a message to a topic of the same cluster, if and only if the write commits. The topic stores it once, and
    /// after the messages of earlier writes with the same key. This needs <c>sampan server</c>.
    /// </summary>
    /// <param name="topic">
    /// The topic. It is created as for a producer if it does not exist. The client of a service adds the service's
    /// <c>TopicPrefix</c>. It refuses a name that already begins with that prefix: use <see cref="SendWithoutPrefix"/>.
    /// With another <c>Root</c> and without that setting, the write throws an <see cref="InvalidOperationException"/>.
    /// </param>
    /// <param name="key">Selects the partition. Null if the order does not matter.</param>
    /// <param name="value">The value of the message.</param>
    [Pure]
    public static KeyWrite Send(string topic, Bytes? key, Bytes value) =>
        SendWithoutPrefix(topic, key, value) with { NeedsPrefix = true };

    /// <summary>The same as <c>Send</c>, except that no client adds its <c>TopicPrefix</c>.</summary>
    /// <param name="topic">The full name of the topic.</param>
    /// <param name="key">Selects the partition. Null if the order does not matter.</param>
    /// <param name="value">The value of the message.</param>
    [Pure]
    public static KeyWrite SendWithoutPrefix(string topic, Bytes? key, Bytes value)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return Send(topic, key, value, Activity.Current?.Id is { } trace ? [new("traceparent", trace)] : []);
    }

    /// <summary>Sends to a topic with its full name. A null value makes the message a tombstone.</summary>
    internal static KeyWrite Send(string topic, Bytes? key, Bytes? value, List<KeyValuePair<string, string>> headers)
    {
        var message = new OutboxMessage(topic, key?.Memory, value?.Memory) { Headers = headers };
        return new(Limits.CheckMessage(message, nameof(value)));
    }

    /// <summary>
    /// The same operation, if the key is at least this number before it. An absent key counts as 0. A value that is not
    /// a number causes a <see cref="CommandException"/>.
    /// </summary>
    public KeyWrite IfAtLeast(long number) => IfNumber(ConditionKind.AtLeast, number);

    /// <summary>The same operation, if the key is at most this number before it. See <see cref="IfAtLeast"/>.</summary>
    public KeyWrite IfAtMost(long number) => IfNumber(ConditionKind.AtMost, number);

    /// <summary>
    /// The same operation, if the key exists. It can be combined with <see cref="IfAtLeast"/> or
    /// <see cref="IfAtMost"/>, in any order.
    /// </summary>
    public KeyWrite IfPresent() => new(
        (Operation.Condition is ConditionKind.AtLeast or ConditionKind.AtMost ? Operation : WithoutCondition())
        .IfPresent());

    /// <summary>The same operation, if the key is absent.</summary>
    public KeyWrite IfAbsent() => new(WithoutCondition().IfAbsent());

    /// <summary>The same operation, if the last write of the key has this revision.</summary>
    public KeyWrite IfRevision(ulong revision) => new(WithoutCondition().IfRevision(revision));

    /// <summary>The same operation, if the key has this value.</summary>
    public KeyWrite IfValue(Bytes value) => new(WithoutCondition().IfValue(value.Memory));

    /// <summary>
    /// The same operation, with the key's previous value in <see cref="KeyWriteResult.Previous"/>.
    /// </summary>
    public KeyWrite ReturnPrevious() => new(OnKey.ReturnPrevious());

    /// <summary>
    /// The same operation, after which the key exists for this time. Without it, a put removes the key's time to live,
    /// and an append or addition keeps the key's expiry time.
    /// </summary>
    /// <param name="timeToLive">Above zero and at most 36,500 days. It is rounded up to milliseconds.</param>
    public KeyWrite ExpireAfter(TimeSpan timeToLive) =>
        timeToLive <= TimeSpan.Zero || timeToLive > TimeToLiveMax
            ? throw new ArgumentOutOfRangeException(
                nameof(timeToLive), $"The time to live is {timeToLive}; it must be above 0 and at most 36,500 days.")
        : Operation.Kind == OperationKind.Delete
            ? throw new ArgumentException("A deletion cannot have a time to live.", nameof(timeToLive))
        : new(WithExpiry(keeps: false) with { LifeMilliseconds = (long)Math.Ceiling(timeToLive.TotalMilliseconds) });

    /// <summary>
    /// The same operation, which sets a time to live only if it creates the key. A key that exists keeps its expiry
    /// time, or stays permanent. This suits a counter for a window of time.
    /// </summary>
    /// <inheritdoc cref="ExpireAfter"/>
    public KeyWrite ExpireIfNew(TimeSpan timeToLive) =>
        new(WithExpiry(keeps: true) with { LifeMilliseconds = ExpireAfter(timeToLive).Operation.LifeMilliseconds });

    /// <summary>The same put, after which the key has the expiry time that it had before, if any.</summary>
    public KeyWrite KeepExpiry() => new(WithExpiry(keeps: true));

    /// <summary>The longest time to live.</summary>
    internal static TimeSpan TimeToLiveMax => TimeSpan.FromMilliseconds(RegionLimits.LifeMillisecondsMax);

    private WriteOperation OnKey => Operation.IsSend
        ? throw new InvalidOperationException(
            "A message has no condition, previous value or time to live. Add the condition to another operation of "
            + "the write, such as Check.")
        : Operation;

    /// <summary>Returns the operation, in which the topic of a message has its full name.</summary>
    internal WriteOperation OperationIn(Base.NameScope scope)
    {
        if (!NeedsPrefix || scope.IsDefaultEnvironment || OutboxMessage.TryDecode(Operation.Operand) is not { } message)
        {
            return Operation;
        }

        var topic = scope.TopicOf(message.Topic);
        if (scope.TopicPrefix.Length > 0 && message.Topic.StartsWith(scope.TopicPrefix, StringComparison.Ordinal))
        {
            // Programs for version 0.4 add the prefix themselves, but a topic can also begin with it by chance.
            throw new ArgumentException(
                $"Send adds the TopicPrefix \"{scope.TopicPrefix}\", but the topic \"{message.Topic}\" already begins "
                + $"with it. If your code has added the prefix, pass \"{message.Topic[scope.TopicPrefix.Length..]}\". "
                + $"Otherwise, state the full name with KeyWrite.SendWithoutPrefix(\"{topic}\", ...).",
                nameof(scope));
        }

        return Limits.CheckMessage(new(topic, message.Key, message.Value) { Headers = message.Headers }, nameof(scope));
    }

    private WriteOperation WithExpiry(bool keeps) => OnKey.Kind is OperationKind.Check or OperationKind.Delete
        || Operation.KeepsExpiry || (keeps && Operation.LifeMilliseconds > 0)
        ? throw new InvalidOperationException(
            $"The operation on \"{new Bytes(Operation.Key)}\" stores no value, or already has one of ExpireAfter, "
            + "ExpireIfNew and KeepExpiry.")
        : Operation with { KeepsExpiry = keeps };

    private KeyWrite IfNumber(ConditionKind bound, long number) => new(Operation.Condition == ConditionKind.Present
        ? Operation.IfNumber(bound, number).IfPresent()
        : WithoutCondition().IfNumber(bound, number));

    private WriteOperation WithoutCondition() => OnKey.Condition == ConditionKind.None
        ? Operation
        : throw new InvalidOperationException(
            $"The operation on \"{new Bytes(Operation.Key)}\" already has a condition; it can have only one, or "
            + "IfPresent with one of IfAtLeast and IfAtMost.");
}
