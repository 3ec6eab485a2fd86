using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Placement;

namespace Sampan;

/// <summary>
/// Reports calls that can silently give a wrong result. Each warning appears once, and has no key, because keys can
/// contain personal data. Any thread.
/// </summary>
internal sealed class UsageChecks(ReleaseDefaults defaults, Action<string>? warn)
{
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    /// <summary>Selects which calls are refused or corrected. The other calls only cause a warning.</summary>
    public ReleaseDefaults Defaults => defaults;

    /// <summary>
    /// A transaction cannot protect its scan of the keys from this one on. Only a scan through the store can continue,
    /// because earlier releases allowed that.
    /// </summary>
    public void OnUnprotectedScan(ReadOnlySpan<byte> start, string reason, bool isOfStore)
    {
        const string Advice = "If the result may be outdated, scan through the store with ReadConsistency.Local";
        if (!isOfStore || defaults.Has(DefaultCase.ScanInTransaction))
        {
            throw new InvalidOperationException(
                $"The transaction cannot protect its scan of the keys from \"{KeyText.Of(start)}\" on, because "
                + $"{reason}. {Advice}.");
        }

        Warn($"a transaction will not notice if another caller changes keys that it scans, because {reason}. {Advice}");
    }

    /// <summary>A read has returned the committed value of a key that its transaction has changed.</summary>
    public void OnHiddenWrite() => Warn(
        "a transaction reads a key through the store after changing it, and gets the value without that change. Call "
        + "GetAsync of that transaction, or set Defaults to 0.3");

    /// <summary>Returns whether a sequence that was restored may skip the numbers that it could repeat.</summary>
    public bool MayRaiseSequence()
    {
        var mayRaise = defaults.Has(DefaultCase.RestoredSequence);
        if (!mayRaise)
        {
            Warn("the keys were restored or recovered, so a sequence can repeat numbers. Add enough to each "
                + "sequence, or set Defaults to 0.3, which makes sequences continue at the time in microseconds");
        }

        return mayRaise;
    }

    /// <summary>A caller changes the key of a lock that this client holds.</summary>
    public void OnWriteToLock(ReadOnlySpan<byte> key)
    {
        if (defaults.Has(DefaultCase.WriteToHeldLock))
        {
            throw new InvalidOperationException(
                $"The key \"{KeyText.Of(key)}\" stores a lock that this client holds, so a write would end the lock. "
                + $"Give the lock a key of its own, such as \"lock/{KeyText.Of(key)}\".");
        }

        OnLockOverwritten();
    }

    /// <summary>Data replaces a lock of this client.</summary>
    public void OnLockOverwritten() => Warn(
        "a write changes the key of a held lock, which ends the lock. Give each lock a key that stores no data");

    private void Warn(string warning)
    {
        if (_warned.TryAdd(warning, value: true))
        {
            warn?.Invoke(warning);
        }
    }
}
