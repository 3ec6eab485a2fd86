using System.Collections.Concurrent;

namespace Sampan.Etcd.Users;

/// <summary>
/// Remembers when this member last accepted each token, so that a token in use stays valid. Any thread.
/// </summary>
internal sealed class TokenUses
{
    /// <summary>The most tokens that are remembered. Further ones expire although they are in use.</summary>
    public const int TokensMax = 100_000;

    // Uses are recorded this far apart, so the tokens of short commands need no memory.
    private static readonly TimeSpan _resolution = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<UInt128, DateTimeOffset> _uses = new();

    // Guards the changes of the table, and the field below.
    private readonly Lock _gate = new();
    private DateTimeOffset _prunedAt;

    /// <summary>The number of tokens that are remembered.</summary>
    public int Count => _uses.Count;

    /// <summary>Records a use of a token. Returns false if the token has been unused for too long.</summary>
    public bool TryUse(UInt128 token, DateTimeOffset issued, DateTimeOffset now, TimeSpan idleLimit)
    {
        var idle = now - _uses.GetValueOrDefault(token, issued);
        if (idle >= idleLimit)
        {
            return false;
        }

        if (idle >= _resolution)
        {
            Record(token, now, idleLimit);
        }

        return true;
    }

    private void Record(UInt128 token, DateTimeOffset now, TimeSpan idleLimit)
    {
        lock (_gate)
        {
            if ((now - _prunedAt).Duration() >= _resolution)
            {
                _prunedAt = now;
                foreach (var expired in _uses.Where(use => now - use.Value >= idleLimit))
                {
                    _uses.TryRemove(expired);
                }
            }

            if (_uses.ContainsKey(token) || _uses.Count < TokensMax)
            {
                _uses[token] = now;
            }
        }
    }
}
