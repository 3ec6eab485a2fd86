using System.Globalization;
using System.Text;

namespace Sampan.Regions.Protocol;

/// <summary>What an operation makes of the value of its key.</summary>
internal static class OperationEffects
{
    /// <summary>Returns <see cref="RegionStatus.Done"/> if the condition is met.</summary>
    public static RegionStatus Judge(in WriteOperation operation, in StoredValue stored)
    {
        if (operation.NeedsPresence && stored.Revision == 0)
        {
            return RegionStatus.ConditionFailed;
        }

        var number = operation.Condition is ConditionKind.AtLeast or ConditionKind.AtMost
            or ConditionKind.PresentAtLeast or ConditionKind.PresentAtMost ? NumberIn(stored) : 0;
        if (number is null)
        {
            return RegionStatus.NotANumber;
        }

        var isMet = operation.Condition switch
        {
            ConditionKind.Absent => stored.Revision == 0,
            ConditionKind.Revision => stored.Revision == operation.Revision,
            ConditionKind.Value => stored.Revision != 0 && stored.Value.Span.SequenceEqual(operation.Value.Span),
            ConditionKind.AtLeast or ConditionKind.PresentAtLeast => number >= unchecked((long)operation.Revision),
            ConditionKind.AtMost or ConditionKind.PresentAtMost => number <= unchecked((long)operation.Revision),
            _ => true,
        };
        return isMet ? RegionStatus.Done : RegionStatus.ConditionFailed;
    }

    /// <summary>Returns the new value; null if an addition has no number as its result.</summary>
    public static ReadOnlyMemory<byte>? ValueAfter(in WriteOperation operation, in StoredValue stored)
    {
        if (operation.Kind != OperationKind.Add)
        {
            return operation.Kind == OperationKind.Append
                ? (byte[])[.. stored.Value.Span, .. operation.Operand.Span]
                : operation.Operand;
        }

        return (Int128?)NumberIn(stored) + operation.Number is { } sum && sum >= long.MinValue && sum <= long.MaxValue
            ? TextOf((long)sum)
            : default(ReadOnlyMemory<byte>?);
    }

    /// <summary>Returns when the new value expires; 0 for never.</summary>
    public static long ExpiryAfter(in WriteOperation operation, in StoredValue stored, long timeTicks) =>
        operation switch
        {
            { Kind: OperationKind.Delete } => 0,
            { KeepsExpiry: true } when stored.Revision != 0 => stored.ExpiresTicks,
            { LifeMilliseconds: > 0 and var life } => timeTicks + (life * TimeSpan.TicksPerMillisecond),
            { Kind: OperationKind.Put } => 0,
            _ => stored.ExpiresTicks,
        };

    /// <summary>Returns the value that stands for a number.</summary>
    public static byte[] TextOf(long number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the number of a key, which is 0 if it is absent; null if its value is no number.</summary>
    public static long? NumberIn(in StoredValue stored) =>
        long.TryParse(stored.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        || stored.Revision == 0
            ? number
            : null;
}
