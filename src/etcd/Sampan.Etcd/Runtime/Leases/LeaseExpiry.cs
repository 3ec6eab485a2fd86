using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd.Runtime.Leases;

/// <summary>Ends expired leases while this store leads the group. One caller at a time.</summary>
internal sealed class LeaseExpiry
{
    private readonly LeaseClock _clock;
    private readonly LeaseExpiryPlan _plan;
    private readonly TimeSpan _requestTimeout;
    private readonly TimeProvider _time;

    /// <summary>Creates an object that uses the deadlines of this clock.</summary>
    public LeaseExpiry(LeaseClock clock, TimeSpan requestTimeout, TimeProvider time)
        : this(clock, Delay, requestTimeout, time)
    {
    }

    /// <summary>Creates an object that gives renewals this time to arrive before a lease ends.</summary>
    internal LeaseExpiry(LeaseClock clock, TimeSpan delay, TimeSpan requestTimeout, TimeProvider time)
    {
        _clock = clock;
        _plan = new LeaseExpiryPlan(clock, delay);
        _requestTimeout = requestTimeout;
        _time = time;
    }

    /// <summary>
    /// The interval between two checks. It adds to the time after which a lease ends, and clients of etcd expect that
    /// end within a second.
    /// </summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The time that renewals get to arrive before a lease ends.</summary>
    internal static TimeSpan Delay { get; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Checks the leases once. Every store must call this at each interval, because a store that does not lead notices
    /// the terms.
    /// </summary>
    public async Task CheckAsync(IGroupDirectory groups, CancellationToken cancellation)
    {
        if (groups.TryGet(EtcdGroup.Id, out var group))
        {
            var status = group.Status;
            await CheckAsync(
                status,
                (command, limit) => group.ProposeAsync(command, status.Term, limit).AsTask(),
                cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Checks the leases of a group with this status. The function proposes a command in the term of the status.
    /// </summary>
    internal async Task CheckAsync(
        GroupStatus status, Func<byte[], CancellationToken, Task> propose, CancellationToken cancellation)
    {
        if (status.Leader != ReplicaId.None)
        {
            // A term begins before its leader is elected, and clients cannot renew leases in the meantime.
            _clock.BeginTerm(status.Term);
        }

        while (status.IsLeader && _plan.Next(status.Term) is { } command)
        {
            using var limit = new CancellationTokenSource(_requestTimeout, _time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            await propose(command, linked.Token).ConfigureAwait(false);
            _plan.Applied();
        }
    }
}
