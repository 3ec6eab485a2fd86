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

    /// <summary>The function of a transaction scans or counts the keys from this one on.</summary>
    public void OnUnprotectedScan(ReadOnlySpan<byte> start)
    {
        const string Advice = "Keep the count or the list in a key that the transaction reads and writes. If the "
            + "result may be outdated, read it before the transaction, or pass ReadConsistency.Local";
        if (defaults.Has(DefaultCase.ScanInTransaction))
        {
            throw new InvalidOperationException(
                $"A transaction cannot scan or count the keys from \"{KeyText.Of(start)}\" on, because it would not "
                + $"notice if another caller changed them. {Advice}.");
        }

        Warn($"a transaction scans or counts keys, and will not notice if another caller changes them. {Advice}");
    }

    /// <summary>A get has returned the committed value of a key that its transaction has changed.</summary>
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
