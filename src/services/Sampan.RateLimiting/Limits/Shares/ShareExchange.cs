using Grpc.Core;
using Sampan.Connections;
using Sampan.Quotas;

namespace Sampan.Limits.Shares;

/// <summary>Reads the shares of this instance from the cluster, and reports its demand and confirmations.</summary>
internal sealed class ShareExchange
{
    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    // The allocator answers a report sooner, unless many instances have reported.
    private static readonly TimeSpan _answerTime = TimeSpan.FromMilliseconds(500);

    // Another instance needs up to a second to confirm a lower share. If nothing changes for longer, there is nothing
    // to change.
    private const int AttemptsMax = 3;

    private readonly QuotaCluster _cluster;
    private readonly ShareAllocator _allocator;
    private readonly ShareWindow _window;
    private readonly ShareMember _member;
    private readonly DemandMeter _demand;
    private readonly Signal _signal;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private EtcdSession? _session;
    private QuotaOptions _rule;
    private bool _hasRejected;

    // Only the task that writes reports uses the fields below.
    private string _key = string.Empty;
    private long _keyRevision;
    private long _lastName;
    private long _waitingSince;
    private int _attemptsLeft;

    /// <summary>An instance that has not joined.</summary>
    public ShareExchange(
        QuotaCluster cluster, QuotaOptions rule, PermitCounts counts, ShareWindow window, ShareAllocator allocator)
    {
        (_cluster, _rule, _window, _allocator) = (cluster, rule, window, allocator);
        _member = new ShareMember(window);
        _demand = new DemandMeter(cluster.Time, counts);
        _signal = new Signal(cluster.Time);
    }

    /// <summary>Completes when the instance has its first share.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Whether the rule says that all requests are rejected now.</summary>
    public bool IsClosed
    {
        get
        {
            lock (_gate)
            {
                return _rule.WhenDisconnected == DisconnectedMode.Reject && _session?.IsLost != false;
            }
        }
    }

    /// <summary>Uses another rule.</summary>
    public void Change(QuotaOptions rule)
    {
        lock (_gate)
        {
            _rule = rule;
        }

        _signal.Set();
    }

    /// <summary>Reports the demand soon, because a request was rejected.</summary>
    public void RequestMore()
    {
        lock (_gate)
        {
            if (_hasRejected)
            {
                return;
            }

            _hasRejected = true;
        }

        _signal.Set();
    }

    /// <summary>Follows the table of the shares until it is canceled.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        var key = _cluster.Prefix + ShareKeys.Table;
        var cache = new KeyRangeCache(_cluster.Connection, EtcdRange.Key(key));
        await using (cache.ConfigureAwait(false))
        {
            while (true)
            {
                var update = await cache.ReadNextAsync(stop).ConfigureAwait(false);
                _member.Read(ShareTable.Read(update.Keys.Find(key)));
                if (_window.Share > 0)
                {
                    _ready.TrySetResult();
                }

                _signal.Set();
            }
        }
    }

    /// <summary>Writes reports until it is canceled.</summary>
    public async Task ReportAsync(CancellationToken stop)
    {
        var delay = new RetryDelay(_cluster.Time);
        string? failure = null;
        while (true)
        {
            try
            {
                await JoinAsync(stop).ConfigureAwait(false);
                await WriteAsync(stop).ConfigureAwait(false);
                await AdjustAsync(stop).ConfigureAwait(false);
                failure = null;
                delay.Reset();
                await WaitAsync(stop).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                if (!string.Equals(exception.Message, failure, StringComparison.Ordinal))
                {
                    failure = exception.Message;
                    Log.Unavailable(_cluster.Logger, _cluster.Name, failure);
                }

                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Gives the share back. Other instances can use it when the last second is over. Afterwards the instance can join
    /// again.
    /// </summary>
    public async Task LeaveAsync()
    {
        _window.Share = 0;
        _member.Leave();
        await Task.Delay(_window.TimeUntil(0), _cluster.Time, CancellationToken.None).ConfigureAwait(false);
        try
        {
            using var limit = new CancellationTokenSource(_second, _cluster.Time);
            await DeleteKeyAsync(limit.Token).ConfigureAwait(false);
        }
        catch (EtcdException)
        {
            // The key is deleted with the session.
        }
        catch (OperationCanceledException)
        {
            // The same.
        }
    }

    private async Task JoinAsync(CancellationToken stop)
    {
        var session = await _cluster.Session.GetAsync(stop).ConfigureAwait(false);
        bool keepsShare;
        lock (_gate)
        {
            if (session == _session && _member.Name is not null)
            {
                return;
            }

            keepsShare = _rule.WhenDisconnected != DisconnectedMode.Reject;
        }

        // With the same session, the permits of the old name would stay reserved.
        await DeleteKeyAsync(stop).ConfigureAwait(false);
        var name = $"{session.LeaseId:x}-{++_lastName}";
        _member.Join(name, keepsShare);
        _key = $"{_cluster.Prefix}{ShareKeys.Instances}{name}";
        lock (_gate)
        {
            _session = session;
        }
    }

    private async Task DeleteKeyAsync(CancellationToken cancellation)
    {
        while (_keyRevision > 0)
        {
            var result = await _cluster.Connection.CommitAsync(
                new EtcdTransaction().Delete(_key, _keyRevision), cancellation).ConfigureAwait(false);
            _keyRevision = result.Found.Find(_key)?.ModRevision ?? 0;
        }
    }

    private async Task WriteAsync(CancellationToken stop)
    {
        int perSecond;
        bool isUrgent;
        EtcdSession? session;
        lock (_gate)
        {
            (perSecond, isUrgent, session) = (_rule.PerSecond ?? 0, _hasRejected, _session);
        }

        var (demand, isFinal) = _demand.Measure(isUrgent);
        if (isFinal)
        {
            lock (_gate)
            {
                _hasRejected = false;
            }
        }

        if (session is null || _member.NextReport(perSecond, demand, isFinal) is not { } report)
        {
            return;
        }

        try
        {
            var result = await _cluster.Connection.CommitAsync(
                new EtcdTransaction().Put(_key, report.ToJson(), _keyRevision, session.LeaseId), stop)
                .ConfigureAwait(false);
            _keyRevision = result.Found.Find(_key)?.ModRevision ?? (result.IsApplied ? result.Revision : 0);
            if (result.IsApplied)
            {
                _member.Reported(report);
                (_waitingSince, _attemptsLeft) = (_cluster.Time.GetTimestamp(), AttemptsMax);
                return;
            }

            // An earlier write took effect without an answer, or an administrator has deleted the key.
            if (_keyRevision == 0)
            {
                _member.Leave();
            }

            _signal.Set();
        }
        catch (EtcdException exception) when (exception.Code == StatusCode.NotFound)
        {
            session.Lose("the cluster has ended its lease");
            _signal.Set();
        }
    }

    // If the allocator has crashed, another instance replaces it only when its session ends.
    private async Task AdjustAsync(CancellationToken stop)
    {
        var answerTime = _answerTime + (ShareAllocator.DelayPerInstance * _member.Instances);
        if (_attemptsLeft == 0 || !_member.IsWaiting || _cluster.Time.GetElapsedTime(_waitingSince) < answerTime)
        {
            return;
        }

        var isChanged = await _allocator.AdjustAsync(stop).ConfigureAwait(false);
        (_waitingSince, _attemptsLeft) = (_cluster.Time.GetTimestamp(), isChanged ? AttemptsMax : _attemptsLeft - 1);
    }

    private async Task WaitAsync(CancellationToken stop)
    {
        bool isUrgent;
        lock (_gate)
        {
            isUrgent = _hasRejected;
        }

        var limit = _demand.Remaining(isUrgent);
        if (_member.IsLowering && _window.TimeUntil(_window.Share) is var lowered && lowered < limit)
        {
            limit = lowered;
        }

        await _signal.WaitAsync(Positive(limit), stop).ConfigureAwait(false);
    }

    // A timer can expire a little early.
    private static TimeSpan Positive(TimeSpan time) =>
        TimeSpan.FromMilliseconds(1) + (time > TimeSpan.Zero ? time : TimeSpan.Zero);
}
