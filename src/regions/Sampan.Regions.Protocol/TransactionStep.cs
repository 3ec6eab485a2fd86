using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>
/// One request of a write across regions, or a whole write within one. A command carries the steps of several callers.
/// </summary>
internal sealed class TransactionStep(TransactionStepKind kind, UInt128 id)
{
    /// <summary>What it does.</summary>
    public TransactionStepKind Kind => kind;

    /// <summary>Identifies one attempt of the write. Only its caller and the members know these bits.</summary>
    public UInt128 Id => id;

    /// <summary>The key whose region decides the write.</summary>
    public ReadOnlyMemory<byte> Home { get; init; }

    /// <summary>Whether the write changes its home, for the check of permissions.</summary>
    public bool ChangesHome { get; init; }

    /// <summary>When the first attempt began, by the caller's clock. The older write wins a conflict.</summary>
    public long StartTicks { get; init; }

    /// <summary>The deadline. In a prepare, it is the time of a home that is ahead of this region, or 0.</summary>
    public long DeadlineTicks { get; init; }

    /// <summary>In a decision, the highest revision of the other regions; afterwards, that of the write.</summary>
    public ulong Revision { get; init; }

    /// <summary>In a decision, how many bytes the write stores and returns in the other regions.</summary>
    public int Bytes { get; init; }

    /// <summary>In a decision, the keys that change in the other regions; otherwise those to resolve.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; init; } = [];

    /// <summary>The operations in this region.</summary>
    public WriteOperation[] Operations { get; init; } = [];

    /// <summary>The key by which the step finds its region.</summary>
    public ReadOnlyMemory<byte> FirstKey => Kind switch
    {
        TransactionStepKind.Resolve => Keys[0],
        TransactionStepKind.Ask or TransactionStepKind.Forget => Home,
        _ => IsOfView ? default : Operations[0].Key,
    };

    /// <summary>Whether it only concerns the views of a snapshot, and no key.</summary>
    public bool IsOfView => Kind is TransactionStepKind.RenewView or TransactionStepKind.ReleaseView;

    /// <summary>Whether it sends a message.</summary>
    public bool HasMessages => Array.Exists(Operations, static operation => operation.IsSend);

    /// <summary>The oldest kind of command that can carry it.</summary>
    public RegionCommandKind Command => Operations switch
    {
        _ when IsOfView => RegionCommandKind.ViewStep,
        [{ Kind: OperationKind.FreezeRange }, ..] => RegionCommandKind.ViewStep,
        _ when HasMessages => RegionCommandKind.MessageSteps,
        var all when Array.Exists(all, static operation => operation.ReadsRange) => RegionCommandKind.RangeSteps,
        var all when Array.Exists(all, static operation => operation.NeedsPresence) => RegionCommandKind.PresenceSteps,
        _ => RegionCommandKind.Steps,
    };

    /// <summary>Encodes it as an item of a batch.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new ByteWriter(Operations.Length > 0 ? 160 : 96);
        writer.Byte((byte)Kind);
        writer.UInt128(Id);
        writer.Bytes(Home.Span);
        writer.Byte(ChangesHome ? (byte)1 : (byte)0);
        writer.UInt64((ulong)StartTicks, (ulong)DeadlineTicks, Revision);
        writer.Int32(Bytes);
        writer.List(Keys);
        writer.Int32(Operations.Length);
        foreach (ref readonly var operation in Operations.AsSpan())
        {
            operation.WriteTo(writer);
        }

        return writer.Memory;
    }

    /// <summary>Returns the command with one encoded step.</summary>
    public static Memory<byte> CommandOf(ReadOnlySpan<byte> step, RegionCommandKind kind = RegionCommandKind.Steps)
    {
        var command = BatchFormat.Begin(isWrite: true, step.Length + 64, kind);
        command.Raw(step);
        return BatchFormat.End(command, isWrite: true, count: 1);
    }

    /// <summary>Decodes the body of a command; null if it cannot be read.</summary>
    public static TransactionStep[]? TryReadAll(ReadOnlyMemory<byte> body, RegionCommandKind command)
    {
        var reader = new ByteReader(body);
        var steps = new TransactionStep[reader.Count(RegionLimits.OperationsMax)];
        for (var i = 0; i < steps.Length; i++)
        {
            if (TryRead(ref reader, command) is not { } step)
            {
                return null;
            }

            steps[i] = step;
        }

        // A view is frozen from the storage, so no earlier step of its command may have changed a key.
        var stepsMax = command == RegionCommandKind.ViewStep ? 1 : RegionLimits.OperationsMax;
        return reader.IsComplete && steps.Length > 0 && steps.Length <= stepsMax ? steps : null;
    }

    /// <summary>Decodes the first step in the body of a command; null if it cannot be read.</summary>
    public static TransactionStep? TryReadFirst(ReadOnlyMemory<byte> body, RegionCommandKind command)
    {
        var reader = new ByteReader(body[sizeof(int)..]);
        return TryRead(ref reader, command);
    }

    /// <summary>Decodes the next step; null if it cannot be read.</summary>
    public static TransactionStep? TryRead(ref ByteReader reader, RegionCommandKind command)
    {
        var step = new TransactionStep((TransactionStepKind)reader.Byte(), reader.UInt128())
        {
            Home = reader.Bytes(),
            ChangesHome = reader.Byte() != 0,
            StartTicks = unchecked((long)reader.UInt64()),
            DeadlineTicks = unchecked((long)reader.UInt64()),
            Revision = reader.UInt64(),
            Bytes = reader.Int32(),
            Keys = reader.List(),
            Operations = new WriteOperation[reader.Count(RegionLimits.OperationsMax)],
        };
        for (var i = 0; i < step.Operations.Length; i++)
        {
            if (!WriteOperation.TryRead(ref reader, command, out step.Operations[i]))
            {
                return null;
            }
        }

        var isKnown = !step.IsOfView || command == RegionCommandKind.ViewStep;
        return !reader.IsDamaged && isKnown && step.IsValid() ? step : null;
    }

    private bool IsValid() => StartTicks >= 0 && DeadlineTicks >= 0 && Bytes >= 0
        && Home.Length <= RegionLimits.KeyBytesMax
        && Kind switch
        {
            TransactionStepKind.Write => Operations.Length > 0,
            TransactionStepKind.Prepare => Operations.Length > 0 && Id != 0 && DeadlineTicks <= DateTime.MaxValue.Ticks
                && !HasMessages,
            TransactionStepKind.Decide or TransactionStepKind.Probe => Operations.Length > 0 && Id != 0,
            TransactionStepKind.Resolve => Keys.Count > 0,
            TransactionStepKind.Ask or TransactionStepKind.Forget => true,
            TransactionStepKind.RenewView or TransactionStepKind.ReleaseView => Operations.Length == 0,
            _ => false,
        };
}
