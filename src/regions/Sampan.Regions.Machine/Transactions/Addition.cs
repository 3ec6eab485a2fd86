using Sampan.Base;
using Sampan.Regions.Machine.Writes;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>An addition that needs no more from its key than a number within two bounds.</summary>
/// <param name="Amount">What it adds.</param>
/// <param name="Least">The lowest number to which it may be added.</param>
/// <param name="Most">The highest one.</param>
internal readonly record struct Addition(long Amount, long Least = long.MinValue, long Most = long.MaxValue)
{
    /// <summary>Returns the addition of an operation; null if it needs its key for itself.</summary>
    public static Addition? Of(in WriteOperation operation)
    {
        if (operation is not { Kind: OperationKind.Add, ReturnsPrevious: false, LifeMilliseconds: 0 })
        {
            return null;
        }

        var bound = unchecked((long)operation.Revision);
        return operation.Condition switch
        {
            ConditionKind.None or ConditionKind.Present => new(operation.Number),
            ConditionKind.AtLeast or ConditionKind.PresentAtLeast => new(operation.Number, Least: bound),
            ConditionKind.AtMost or ConditionKind.PresentAtMost => new(operation.Number, Most: bound),
            _ => null,
        };
    }

    /// <summary>Decodes what <see cref="Encode"/> returned.</summary>
    public static Addition Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return unchecked(new((long)reader.UInt64(), (long)reader.UInt64(), (long)reader.UInt64()));
    }

    /// <summary>Encodes its three numbers (8 each).</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter(3 * sizeof(long));
        writer.UInt64(unchecked((ulong)Amount), unchecked((ulong)Least), unchecked((ulong)Most));
        return writer.Finish();
    }
}
