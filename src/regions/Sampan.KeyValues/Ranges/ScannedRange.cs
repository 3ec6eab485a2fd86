using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Ranges;

/// <summary>
/// The part of a scan that the function of a transaction has consumed. A function that stops early does not depend on
/// the rest of the range. Any thread.
/// </summary>
/// <param name="scan">The scan, whose bytes never change.</param>
internal sealed class ScannedRange(KeyScan scan)
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly List<KeyRevision> _keys = [];
    private ReadOnlyMemory<byte>? _last;
    private bool _isComplete;

    /// <summary>
    /// The function gets or passes a key, whose bytes never change. Its revision is 0 if only the transaction has
    /// written it.
    /// </summary>
    public void Reach(ReadOnlyMemory<byte> key, ulong revision)
    {
        lock (_gate)
        {
            _last = key;
            if (revision > 0)
            {
                _keys.Add(new KeyRevision(key, revision));
            }
        }
    }

    /// <summary>The function learns that no key follows.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            _isComplete = true;
        }
    }

    /// <summary>Returns what the function has seen so far; null if it has seen nothing.</summary>
    public RangeCheck? ToCheck()
    {
        lock (_gate)
        {
            if (FindConsumed() is not { } consumed || RangeDivision.Fit(consumed) is not { } range)
            {
                return null;
            }

            return new RangeCheck(range, scan.IsBack ? [.. Enumerable.Reverse(_keys)] : [.. _keys]);
        }
    }

    private KeyRange? FindConsumed()
    {
        if (_isComplete)
        {
            return scan.Range;
        }

        if (_last is not { } last)
        {
            return null;
        }

        return scan.Range.Within(
            scan.IsBack ? KeyRange.From(last) : KeyRange.Between(default, KeyRange.Of(last.Span).End));
    }
}
