using Sampan.Regions.Protocol;

namespace Sampan.Regions.Outbox;

/// <summary>Finds the messages in the commands of clients.</summary>
internal static class SentMessages
{
    /// <summary>Returns the messages of a command; null if it has one that cannot be read.</summary>
    public static List<OutboxMessage>? Of(ReadOnlyMemory<byte> command)
    {
        var messages = new List<OutboxMessage>();
        if (!RegionFormat.HasMessages(RegionFormat.SplitCommand(command).Kind))
        {
            return messages;
        }

        foreach (var operation in (RegionFormat.OperationsOf(command) ?? []).Where(static one => one.IsSend))
        {
            if (OutboxMessage.TryDecode(operation.Operand) is not { } message)
            {
                return null;
            }

            messages.Add(message);
        }

        return messages;
    }
}
