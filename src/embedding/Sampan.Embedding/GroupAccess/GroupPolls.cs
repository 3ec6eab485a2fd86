using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Watches;

namespace Sampan.GroupAccess;

/// <summary>
/// Answers the polls of watches for the groups that this store leads, and passes others to their leaders
/// (docs/internals/regions.md). Any thread.
/// </summary>
/// <remarks>
/// Only leaders answer, because a follower cannot tell an idle group from one that has left it behind.
/// </remarks>
internal sealed class GroupPolls(StoreHost host, Func<GroupRoutes?> findRoutes)
{
    /// <summary>The most open polls. A forwarded poll is a request of the store, and writes need the others.</summary>
    public const int OpenMax = 8192;

    // A wait for a change of the status would be a request of the store too, so a poll looks at the status instead.
    private static readonly TimeSpan _statusInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan _forwardingMax = TimeSpan.FromSeconds(1);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private int _open;
    private ulong _processJournal;

    /// <summary>The journal of cursors that are log indexes. After a restore, an index has another meaning.</summary>
    public ulong ProcessJournal
    {
        get
        {
            lock (_gate)
            {
                _processJournal = _processJournal == 0 ? DrawJournal() : _processJournal;
                return _processJournal;
            }
        }
    }

    /// <summary>Returns the ID for a new journal.</summary>
    public ulong DrawJournal() => host.NextRandom() | 1;

    /// <summary>Answers a poll of this store's clients, or throws a <see cref="RaftException"/>.</summary>
    public ValueTask<PollAnswer> PollAsync(GroupId group, WatchPoll poll, CancellationToken cancellation) =>
        RunAsync(group, poll, mayForward: true, cancellation);

    /// <summary>Answers <see cref="Question.Poll"/>.</summary>
    public async Task<byte[]> AnswerAsync(GroupId group, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var poll = WatchPoll.Read(new ByteReader(bytes));
            var answer = await RunAsync(group, poll, mayForward: false, CancellationToken.None).ConfigureAwait(false);
            return new ForwardedAnswer { Results = [answer.Encode()] }.Encode();
        }
        catch (RaftException failure)
        {
            // Only this replica has ended, and not the caller's store.
            var hasEnded = failure.Code is RaftErrorCode.Stopped or RaftErrorCode.Poisoned;
            var code = hasEnded ? RaftErrorCode.ConnectionLost : failure.Code;
            return ForwardedAnswer.Of(code, RequestOutcome.NotApplied, failure.Message).Encode();
        }
    }

    /// <summary>Waits for a task, at most for a time, and only while the group keeps its leader.</summary>
    public async Task WaitAsync(GroupId group, Task awaited, TimeSpan limit, CancellationToken cancellation)
    {
        var leader = LeaderOf(group);
        var begun = host.Time.GetTimestamp();
        var left = limit;
        while (left > TimeSpan.Zero && !awaited.IsCompleted && LeaderOf(group) == leader)
        {
            RequireRunning();

            // A timer rounds its time down to milliseconds.
            var step = left < _statusInterval ? left + TimeSpan.FromMilliseconds(1) : _statusInterval;
            await ChangeSignal.WaitAsync(awaited, step, host.Time, cancellation).ConfigureAwait(false);
            left = limit - host.Time.GetElapsedTime(begun);
        }
    }

    private static RaftException Refuse(RaftErrorCode code, string reason) =>
        new(code, RequestOutcome.NotApplied, reason);

    private static PollAnswer Decode(StoreId store, GroupId group, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            throw Refuse(
                RaftErrorCode.InvalidRequest,
                $"Store {store}, which has group {group}, runs a release without watches. Upgrade it.");
        }

        var answer = ForwardedAnswer.Decode(store.Value, bytes);
        return answer.Failure is { } failure ? throw failure : PollAnswer.Decode(answer.Results.FirstOrDefault());
    }

    private async ValueTask<PollAnswer> RunAsync(
        GroupId group, WatchPoll poll, bool mayForward, CancellationToken cancellation)
    {
        RequireRunning();
        var range = host.Find(group)
            ?? throw Refuse(RaftErrorCode.UnknownGroup, $"store {host.Self} does not declare group {group}");
        Enter();
        try
        {
            if (LeaderOf(group) == host.Self)
            {
                return await range.PollAsync(group, host, poll, cancellation).ConfigureAwait(false);
            }

            return mayForward
                ? await ForwardAsync(group, range, poll, cancellation).ConfigureAwait(false)
                : throw Refuse(RaftErrorCode.NoLeader, $"store {host.Self} does not lead group {group}");
        }
        finally
        {
            lock (_gate)
            {
                _open--;
            }
        }
    }

    private void Enter()
    {
        lock (_gate)
        {
            if (_open == OpenMax)
            {
                throw Refuse(
                    RaftErrorCode.Busy,
                    $"Store {host.Self} serves {OpenMax} watches, which is its limit. Watch a prefix instead of many "
                    + "keys.");
            }

            _open++;
        }
    }

    private void RequireRunning()
    {
        if (host.Jobs.Stopping.IsCancellationRequested)
        {
            throw Refuse(RaftErrorCode.Stopped, $"store {host.Self} is stopped");
        }
    }

    // Returns the default value if this store has no running replica that knows a leader.
    private StoreId LeaderOf(GroupId group) =>
        host.StatusOf(group) is { Failure: null } status
        && status.Configuration.TryGetMember(status.Leader, out var leader)
            ? leader.Store
            : default;

    private async Task<PollAnswer> ForwardAsync(
        GroupId group, GroupRange range, WatchPoll poll, CancellationToken cancellation)
    {
        RaftException? last = null;
        foreach (var store in await FindLeadersAsync(group, range, cancellation).ConfigureAwait(false))
        {
            try
            {
                return await AskAsync(store, group, poll, cancellation).ConfigureAwait(false);
            }
            catch (RaftException failure) when (failure.Code != RaftErrorCode.Stopped)
            {
                // Any other store can lead, even if this one runs an earlier release.
                last = last?.Code == RaftErrorCode.InvalidRequest ? last : failure;
                poll = poll with { Waits = poll.Waits && failure.Code == RaftErrorCode.NoLeader };
            }
        }

        findRoutes()?.Forget(group);

        // Without a replica, this throws the reason.
        throw last ?? Refuse(RaftErrorCode.NoLeader, $"group {new LocalChannel(group, host).Group.Id} has no leader");
    }

    private async ValueTask<IEnumerable<StoreId>> FindLeadersAsync(
        GroupId group, GroupRange range, CancellationToken cancellation)
    {
        if (LeaderOf(group) is { Value: > 0 } leader)
        {
            return [leader];
        }

        if (range.IsOfApplication && host.IsOpen && host.ReplicaOf(group) is null && findRoutes() is { } routes)
        {
            var members = await routes.FindAsync(group, cancellation).ConfigureAwait(false) ?? [];
            return members.Select(member => new StoreId(member));
        }

        return range.StoresOf(group).Where(store => store != host.Self);
    }

    private async Task<PollAnswer> AskAsync(
        StoreId store, GroupId group, WatchPoll poll, CancellationToken cancellation)
    {
        var question = new ByteWriter();
        question.Byte((byte)Question.Poll);
        question.UInt64(group.Value);
        question.Bytes(poll.Encode());
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var asked = host.Store.AskAsync(store, question.Finish(), ended.Token).AsTask();
        try
        {
            await WaitAsync(group, asked, poll.Wait + _forwardingMax, cancellation).ConfigureAwait(false);
            return asked.IsCompleted
                ? Decode(store, group, (await asked.ConfigureAwait(false)).Answer)
                : throw Refuse(RaftErrorCode.TimedOut, $"store {store} has not answered for group {group}");
        }
        finally
        {
            if (!asked.IsCompleted)
            {
                await ended.CancelAsync().ConfigureAwait(false);
            }
        }
    }
}
