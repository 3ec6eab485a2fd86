namespace Sampan.Regions.Protocol;

/// <summary>All that one write needs from one key, whatever the number and the form of its operations.</summary>
/// <param name="Kind">
/// <see cref="RowKind.Check"/> if it leaves the key as it is, <see cref="RowKind.Add"/> if it only adds to it, and
/// otherwise <see cref="RowKind.Put"/>.
/// </param>
/// <param name="Number">The numbers that give the write the same outcome; null if it needs the exact value.</param>
internal readonly record struct KeyNeed(RowKind Kind, Addition? Number = null)
{
    /// <summary>The write needs the key for itself.</summary>
    public static KeyNeed Exclusive => new(RowKind.Put);

    /// <summary>No other write may change the key.</summary>
    public static KeyNeed Unchanged => new(RowKind.Check);

    /// <summary>The need of a write that has failed: its outcome must stay the same, but it changes nothing.</summary>
    public KeyNeed WithoutChange => Number is { } number ? new(RowKind.Check, number with { Amount = 0 }) : Unchanged;

    /// <summary>Executes the operations on a key in thought, up to the first one that fails.</summary>
    public static KeyNeed Of(
        ReadOnlySpan<WriteOperation> operations, ReadOnlySpan<byte> key, StoredValue stored, long timeTicks)
    {
        // A number that expires can become 0 at any time, which no bound could describe.
        var number = stored.ExpiresTicks == 0 ? OperationEffects.NumberIn(stored) : null;
        var value = stored.HasExpired(timeTicks) ? default : stored;
        var course = new NumberCourse(number.GetValueOrDefault());
        var needsValue = false;
        var adds = false;
        foreach (ref readonly var operation in operations)
        {
            if (operation.Kind == OperationKind.DeleteRange)
            {
                return Exclusive;
            }

            if (operation.ReadsRange || !operation.Key.Span.SequenceEqual(key))
            {
                continue;
            }

            var findsAbsence = operation.NeedsPresence && value.Revision == 0 && !adds;
            if (number is not null && operation.IsNumeric && !findsAbsence)
            {
                if (!course.TryRun(operation))
                {
                    return needsValue ? Unchanged : new KeyNeed(RowKind.Add, course.Addition).WithoutChange;
                }

                adds |= operation.Kind == OperationKind.Add;
            }
            else if (!adds && OperationEffects.Judge(operation, value) != RegionStatus.Done)
            {
                return Unchanged;
            }
            else if (!adds && operation.Kind == OperationKind.Check)
            {
                needsValue = true;
            }
            else
            {
                return Exclusive;
            }
        }

        if (needsValue)
        {
            return adds ? Exclusive : Unchanged;
        }

        return course.IsAmountValid ? new(adds ? RowKind.Add : RowKind.Check, course.Addition) : Exclusive;
    }

    /// <summary>Whether two writes can have these needs at once, if their numbers are within their bounds.</summary>
    public bool CanAccompany(in KeyNeed other) =>
        (Kind == RowKind.Check && other.Kind == RowKind.Check) || (Number is not null && other.Number is not null);
}
