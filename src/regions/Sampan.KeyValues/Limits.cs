using System.Globalization;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Protocol;

namespace Sampan;

/// <summary>Refuses requests above the limits of regions, before they are sent.</summary>
internal static class Limits
{
    /// <summary>
    /// The size of all keys and values in a write. By default, <c>sampan server</c> accepts commands of 1.5 MiB, which
    /// have up to 39 other bytes for each operation.
    /// </summary>
    public const int WriteBytesMax = 1_500_000;

    /// <summary>Throws an <see cref="ArgumentException"/> for an empty or too long key.</summary>
    public static void CheckKey(Bytes key, string parameter)
    {
        if (key.Length is 0 or > RegionLimits.KeyBytesMax)
        {
            throw Refuse(
                $"The key has {Text(key.Length)} bytes; it must have 1 to {Text(RegionLimits.KeyBytesMax)}.",
                parameter,
                isEmpty: key.IsEmpty);
        }
    }

    /// <summary>Throws if no key can have a prefix.</summary>
    public static void CheckPrefix(Bytes prefix)
    {
        if (prefix.Length > RegionLimits.KeyBytesMax)
        {
            throw new ArgumentException(
                $"The prefix has {Text(prefix.Length)} bytes; it must have at most {Text(RegionLimits.KeyBytesMax)}.",
                nameof(prefix));
        }
    }

    /// <summary>Throws an <see cref="ArgumentException"/> that names what is not allowed.</summary>
    public static void Check(ReadOnlySpan<WriteOperation> operations)
    {
        if (operations.Length is 0 or > RegionLimits.OperationsMax)
        {
            throw Refuse(
                $"The write has {Text(operations.Length)} operations; it must have 1 to "
                + $"{Text(RegionLimits.OperationsMax)}.",
                nameof(operations),
                isEmpty: operations.Length == 0);
        }

        var total = 0L;
        foreach (ref readonly var write in operations)
        {
            CheckKey(write.Key, nameof(operations));
            var hasValue = write.Kind is OperationKind.Put or OperationKind.Append or OperationKind.Send;
            var length = hasValue ? write.Operand.Length : 0;
            if (length > RegionLimits.ValueBytesMax)
            {
                throw Refuse(
                    $"The value of \"{new Bytes(write.Key)}\" has {Text(length)} bytes; it must have at most "
                    + $"{Text(RegionLimits.ValueBytesMax)}.",
                    nameof(operations));
            }

            total += write.Key.Length + length + write.Value.Length;
        }

        if (total > WriteBytesMax)
        {
            throw Refuse(
                $"The keys and values of the write have {Text(total)} bytes; they must have at most "
                + $"{Text(WriteBytesMax)}.",
                nameof(operations));
        }
    }

    /// <summary>Returns a prefix unless it is empty, because an unset variable must not delete all keys.</summary>
    public static Bytes CheckDeletedPrefix(Bytes prefix) => !prefix.IsEmpty
        ? prefix
        : throw Refuse(
            "The prefix is empty; it must have at least 1 byte. To delete all keys, call DeleteRangeAsync with two "
            + "empty bounds.",
            nameof(prefix),
            isEmpty: true);

    /// <summary>Returns the operation for a message, unless the message is too large.</summary>
    public static WriteOperation CheckMessage(OutboxMessage message, string parameter) =>
        WriteOperation.Send(message) is var send && send.Operand.Length <= OutboxMessage.BytesMax
            ? send
            : throw Refuse(
                $"The message for {message.Topic} has {Text(send.Operand.Length)} bytes; in a write, it must have at "
                + $"most {Text(OutboxMessage.BytesMax)}.",
                parameter);

    /// <summary>Reads a number that a region has accepted.</summary>
    public static long ParseNumber(Bytes value) =>
        long.Parse(value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    /// <summary>Refuses an addition or a condition that needs a number.</summary>
    public static CommandException RefuseNumber(Bytes key) =>
        new($"The value of \"{key}\" is not a number, or the sum is too large.");

    /// <summary>Refuses a write that a region has found too large.</summary>
    public static CommandException RefuseTooLarge(string reason) =>
        new(reason, new RaftException(RaftErrorCode.TooLarge, RequestOutcome.NotApplied, reason));

    /// <summary>Refuses a scan of the keys from this one on, whose changes its transaction would not notice.</summary>
    public static InvalidOperationException RefuseUnprotectedScan(ReadOnlySpan<byte> start, string reason) => new(
        $"The transaction cannot protect its scan of the keys from \"{KeyText.Of(start)}\" on, because {reason}. If "
        + "the result may be outdated, scan through the store with ReadConsistency.Local.");

    /// <summary>Refuses a change of the key of a lock that this client holds.</summary>
    public static InvalidOperationException RefuseWriteToLock(ReadOnlySpan<byte> key) => new(
        $"The key \"{KeyText.Of(key)}\" stores a lock that this client holds, so a write would end the lock. Give the "
        + $"lock a key of its own, such as \"lock/{KeyText.Of(key)}\".");

    // By the inner exception, a web service tells these from other wrong arguments, and finds its status code.
    private static ArgumentException Refuse(string reason, string parameter, bool isEmpty = false) => new(
        reason,
        parameter,
        new RaftException(
            isEmpty ? RaftErrorCode.InvalidRequest : RaftErrorCode.TooLarge, RequestOutcome.NotApplied, reason));

    private static string Text(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
