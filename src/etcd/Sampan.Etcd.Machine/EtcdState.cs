using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Machine.Watches;
using Sampan.Model;
using Sampan.Mvcc;
using Member = Sampan.Protocol.Etcd.Member;

namespace Sampan.Etcd.Machine;

/// <summary>
/// Everything that the group replicates: keys, leases, users and members. A committed transaction updates the keys of
/// the leases and is reported to the observer.
/// </summary>
internal sealed class EtcdState
{
    private readonly IRevisionObserver? _observer;

    // The changes of the current transaction. The store collects them only if there is an observer or a lease.
    private readonly List<KeyChange> _changes = [];

    /// <summary>Creates an empty state.</summary>
    public EtcdState(IRevisionObserver? observer) => _observer = observer;

    /// <summary>The keys with their versions.</summary>
    public MvccStore Keys { get; } = new();

    /// <summary>The leases.</summary>
    public LeaseTable Leases { get; } = new();

    /// <summary>The users and roles.</summary>
    public AuthState Auth { get; set; } = AuthState.Empty;

    /// <summary>The alarms that requests have activated.</summary>
    public AlarmTable Alarms { get; } = new();

    /// <summary>The members that have published their names and URLs.</summary>
    public SortedDictionary<ulong, Member> Members { get; } = [];

    /// <summary>The approximate memory of the data.</summary>
    public long SizeBytes => Keys.SizeBytes + Leases.SizeBytes;

    /// <summary>
    /// Whether the state is that of a backup, and the next command must raise the revision. The members are restored at
    /// different times, but they agree on the time of a command.
    /// </summary>
    public bool IsRestored { get; set; }

    /// <summary>
    /// Raises the revision above those of a lost cluster. It also compacts the history, so that the clients of that
    /// cluster read their keys again.
    /// </summary>
    public void ContinueAt(long timeTicks)
    {
        Keys.RaiseTo(ClockNumbers.Above(Keys.Revision, timeTicks));
        Keys.Compact(Keys.Revision);
        IsRestored = false;
        Reset();
    }

    /// <summary>Begins a transaction, which <see cref="Commit"/> ends.</summary>
    public MvccTransaction Begin() => Keys.Begin(_observer is null && Leases.Count == 0 ? null : _changes);

    /// <summary>Ends a transaction. Returns the revision.</summary>
    public long Commit(MvccTransaction transaction)
    {
        var revision = transaction.Commit();
        if (_changes.Count > 0)
        {
            Leases.Follow(_changes);
            _observer?.OnRevision(revision, _changes.ToArray());
            _changes.Clear();
        }

        return revision;
    }

    /// <summary>Reports that a snapshot replaced the state.</summary>
    public void Reset() => _observer?.OnReset(Keys.Revision);
}
