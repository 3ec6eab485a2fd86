using Sampan.Base;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Health;

/// <summary>
/// Keeps a store with a sick disk from doing more harm than a stopped store. It transfers its leaderships and
/// sends its clients away, but only where a majority of the voters has better disks. Otherwise it serves what it can.
/// Healthy stores exchange no messages for this. Any thread.
/// </summary>
internal sealed class DiskHealth(LocalStore host, StoreQuestions questions, TimeSpan electionTimeout)
{
    private const int TransfersMax = 256;

    // Disks that are about equally slow must not pass their leaders around.
    private const int FasterFactor = 4;

    // A sick store repeats its report at each check, which can wait for answers and transfers.
    private const int ReportChecks = 12;

    private readonly LogStall _stall = new();

    // Guards the stall and the reports of other stores.
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, (DiskState State, long Timestamp)> _reported = [];

    // Only the job changes these fields. Each request reads the first one.
    private volatile Diversion? _diversion;
    private bool _isOutpaced;
    private ulong _attempts;

    /// <summary>The durations of the latest syncs.</summary>
    public SyncTimes Syncs { get; } = new(host.Time);

    /// <summary>The interval between two checks.</summary>
    public TimeSpan Interval { get; } = IntervalFor(electionTimeout);

    /// <summary>Whether a write of the log has not returned for six checks.</summary>
    public bool IsStalled
    {
        get
        {
            lock (_gate)
            {
                return _stall.IsStalled;
            }
        }
    }

    /// <summary>The state of this store's disk.</summary>
    public DiskState State => !host.IsOpen ? DiskState.Healthy : host.Store.Disk switch
    {
        _ when IsStalled => DiskState.Stopped,
        { IsLogFull: true } => DiskState.Stopped,
        { IsOutOfSpace: true } => DiskState.Full,
        _ => host.IsShortOfSpace || host.IsDamaged || _isOutpaced ? DiskState.Impaired : DiskState.Healthy,
    };

    /// <summary>Returns half an election timeout, and at least 500 ms.</summary>
    public static TimeSpan IntervalFor(TimeSpan electionTimeout) =>
        TimeSpan.FromSeconds(Math.Max(electionTimeout.TotalSeconds, 1) / 2);

    /// <summary>
    /// Returns the voters that can take over a group. There are none unless a majority is on the better stores: a new
    /// leader that cannot commit would not even answer reads.
    /// </summary>
    public static ReplicaId[] FindSuccessors(Configuration members, IReadOnlySet<ulong> better)
    {
        var able = members.Members.ToArray().Where(member => better.Contains(member.Store.Value)).ToArray();
        var voters = members.Voters.ToArray();
        return IsMajority(voters) && (!members.IsJoint || IsMajority(members.VotersOutgoing.ToArray()))
            ? [.. able.Where(member => member.Priority > 0).Select(member => member.Replica).Intersect(voters)]
            : [];

        bool IsMajority(ReplicaId[] all) => 2 * able.Count(member => all.Contains(member.Replica)) > all.Length;
    }

    /// <summary>Returns what another store has recently reported about its disk.</summary>
    public DiskState StateOf(ulong store)
    {
        lock (_gate)
        {
            return _reported.TryGetValue(store, out var report)
                && host.Time.GetElapsedTime(report.Timestamp) < ReportChecks * Interval
                ? report.State
                : DiskState.Healthy;
        }
    }

    /// <summary>Returns the <see cref="LeaderRank"/> of a store in a group.</summary>
    public int RankOf(GroupId group, StoreId store)
    {
        var isSelf = store == host.Self;
        return LeaderRank.Of(
            isSelf || host.Transport?.IsConnected(store) != false,
            isSelf ? State : StateOf(store.Value),
            host.Find(group)?.ServesClientsOn(store.Value) != false);
    }

    /// <summary>Whether a member outranks the leader of a group (positive), or the leader outranks it.</summary>
    public int CompareWithLeader(GroupStatus status, Member member) => RankOf(status.Group, member.Store)
        - (status.Configuration.TryGetMember(status.Leader, out var leader) ? RankOf(status.Group, leader.Store) : 0);

    /// <summary>
    /// Returns why a client should use another store for a request that fails in this state or a worse one; null if
    /// this store can serve it, or if no other store can.
    /// </summary>
    public string? FindDiversion(DiskState failing) =>
        _diversion is { } diversion && diversion.State >= failing ? diversion.Reason : null;

    /// <summary>Answers <see cref="Question.Disk"/>.</summary>
    public byte[] Answer(ByteReader question)
    {
        var (store, state, own) = (question.UInt64(), (DiskState)question.Byte(), State);
        lock (_gate)
        {
            _reported[store] = (state, host.Time.GetTimestamp());
            own = _stall.IsSlow ? DiskState.Stopped : own;
            return [(byte)own, .. BitConverter.GetBytes(Syncs.Range.Longest.Ticks)];
        }
    }

    /// <summary>Checks the disk once, and lets other stores take over if it is sick.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        var openRound = host.OpenRound;
        lock (_gate)
        {
            _stall.Check(openRound);
        }

        var sync = Syncs.Range.Shortest;
        var isSlow = sync >= Interval / 2;
        _isOutpaced &= isSlow;
        var (state, self) = (State, host.Self.Value);
        if (state == DiskState.Healthy && !isSlow)
        {
            Divert(null);
            return;
        }

        var peers = host.Peers.Except([self]);
        byte[] report = [.. StoreQuestions.Encode(self), (byte)state];
        var answers = await questions.AskAsync(peers, Question.Disk, report, stopping).ConfigureAwait(false);

        var groups = host.Store.Groups.List();
        var faster = answers.Where(one => IsFaster(one.Value, sync)).Select(one => one.Key).ToHashSet();
        _isOutpaced = isSlow && (_isOutpaced || groups.Any(group => HasSuccessor(group, faster)));

        var better = answers.Where(one => one.Value.FirstOrDefault() < (byte)state).Select(one => one.Key).ToHashSet();
        var isReplaceable = groups.Any(group => HasSuccessor(group, better));
        var cause = state switch
        {
            DiskState.Impaired when host.IsDamaged => "has damaged files",
            DiskState.Impaired => host.IsShortOfSpace ? "is short of space or inodes" : "is slow",
            _ => IsStalled ? "does not respond" : "is full",
        };
        Divert(isReplaceable ? new(state, $"the disk of this member {cause}, so other members take over") : null);
        await HandOverAsync(groups, better, stopping).ConfigureAwait(false);
    }

    private static bool IsFaster(byte[] answer, TimeSpan own) =>
        answer.Length > sizeof(long) && BitConverter.ToInt64(answer, 1) < own.Ticks / FasterFactor;

    private static bool HasSuccessor(IRaftGroup group, HashSet<ulong> better) =>
        FindSuccessors(group.Status.Configuration, better).Length > 0;

    private void Divert(Diversion? diversion)
    {
        if (diversion != _diversion)
        {
            _diversion = diversion;
            host.Events.OnDiverted(diversion?.Reason);
        }
    }

    private async Task HandOverAsync(IEnumerable<IRaftGroup> groups, HashSet<ulong> better, CancellationToken stopping)
    {
        // The groups are spread over the successors. If a successor lags, the next attempt chooses another one.
        _attempts++;
        var transfers =
            from led in groups
            let status = led.Status
            where status.IsLeader
            let successors = Array.FindAll(FindSuccessors(status.Configuration, better), replica =>
                status.Configuration.TryGetMember(replica, out var next) && CompareWithLeader(status, next) > 0)
            where successors.Length > 0
            select (led, successors[unchecked(led.Id.Value + _attempts) % (ulong)successors.Length]);
        await LeaderHandOver.RunAsync(transfers.Take(TransfersMax), electionTimeout, host.Events, host.Time, stopping)
            .ConfigureAwait(false);
    }

    private sealed record Diversion(DiskState State, string Reason);
}
