namespace Sampan.Regions.Protocol;

/// <summary>
/// Follows a number through the operations of a write, and narrows the bounds within which it could have begun
/// without any operation having another outcome.
/// </summary>
/// <param name="first">The stored number. Invariant: it is within the bounds.</param>
internal struct NumberCourse(long first)
{
    private Int128 _least = long.MinValue;
    private Int128 _most = long.MaxValue;
    private Int128 _amount;

    /// <summary>Whether the sum of the additions fits into an intent.</summary>
    public readonly bool IsAmountValid => _amount >= long.MinValue && _amount <= long.MaxValue;

    /// <summary>The sum of the additions, and the bounds.</summary>
    public readonly Addition Addition => new(long.CreateSaturating(_amount), (long)_least, (long)_most);

    /// <summary>Returns whether a numeric operation succeeds: its condition holds, and it causes no overflow.</summary>
    public bool TryRun(in WriteOperation operation)
    {
        if (!Narrow(operation.Least, operation.Most))
        {
            return false;
        }

        _amount += operation.Kind == OperationKind.Add ? operation.Number : 0;
        return Narrow(long.MinValue, long.MaxValue);
    }

    // Returns whether the present number is in a range. The bounds keep it on the same side of both ends.
    private bool Narrow(long least, long most)
    {
        var lowest = least - _amount;
        var highest = most - _amount;
        if (first < lowest)
        {
            _most = Int128.Min(_most, lowest - 1);
            return false;
        }

        if (first > highest)
        {
            _least = Int128.Max(_least, highest + 1);
            return false;
        }

        _least = Int128.Max(_least, lowest);
        _most = Int128.Min(_most, highest);
        return true;
    }
}
