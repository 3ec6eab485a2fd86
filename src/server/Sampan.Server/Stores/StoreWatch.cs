using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Maintenance;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Protocol.Etcd;
using Sampan.Server.Members;

namespace Sampan.Server.Stores;

/// <summary>
/// Checks the groups of the store. A hosted group that failed while the store continues cannot answer requests, so the
/// store stops; <see cref="MemberWatch"/> handles removed members. The log reports when the disk is full or the quota
/// refuses requests, and when that is over.
/// </summary>
internal sealed class StoreWatch
{
    /// <summary>
    /// The interval between two checks. Changes of status and size raise no events, and for an operator a delay of a
    /// second is short enough.
    /// </summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<HostedGroup> _hosted;
    private readonly IGroupDirectory _groups;
    private readonly long _quotaBytes;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // Guards _dataBytes, which other jobs read.
    private readonly Lock _gate = new();
    private long _dataBytes;
    private bool _isExceeded;
    private bool _isDiskFull;

    /// <summary>Creates a watch for these groups.</summary>
    public StoreWatch(
        IReadOnlyList<HostedGroup> hosted,
        IGroupDirectory groups,
        long quotaBytes,
        TimeProvider time,
        ILogger logger)
    {
        _hosted = hosted;
        _groups = groups;
        _quotaBytes = quotaBytes;
        _time = time;
        _logger = logger;
    }

    /// <summary>The size of the data at the last check.</summary>
    public long DataBytes
    {
        get
        {
            lock (_gate)
            {
                return _dataBytes;
            }
        }
    }

    /// <summary>The alarm of the quota.</summary>
    public QuotaAlarm Quota { get; init; } = new();

    /// <summary>
    /// Returns a group whose failure stops the store; null if there is none. The replica of a region stops alone, and
    /// the list of problems names it.
    /// </summary>
    public GroupStatus? FindFailedGroup() => _groups.List()
        .Where(group => RegionNumber.Of(group.Id) == 0 && IsHosted(group.Id))
        .Select(group => group.Status)
        .FirstOrDefault(status => status is { IsRemoved: false, Failure: not null });

    /// <summary>Checks the disk and the quota once.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        if (_groups.TryGet(EtcdGroup.Id, out var etcd))
        {
            TellDisk(etcd.Status.IsOutOfSpace);
            await LookAtQuotaAsync(etcd, stopping).ConfigureAwait(false);
        }
    }

    private bool IsHosted(GroupId group) => _hosted.Any(
        hosted => hosted.Problem is null && hosted.Id.CompareTo(group) <= 0 && group.CompareTo(hosted.Last) <= 0);

    private async Task LookAtQuotaAsync(IRaftGroup group, CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(Interval, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        try
        {
            var read = await group.ReadAsync(
                EtcdCodec.Encode(EtcdQueryKind.Status, []), ReadConsistency.Local, linked.Token).ConfigureAwait(false);
            EtcdCodec.Decode(read.Answer, out var bytes);
            Tell(StatusResponse.Parser.ParseFrom(bytes.Span).DbSize);
        }
        catch (RaftException)
        {
            // A store without usable state has no size.
        }
        catch (OperationCanceledException)
        {
            // The store is busy. The next check reads the size again.
        }
    }

    private void TellDisk(bool isFull)
    {
        if (isFull && !_isDiskFull)
        {
            Log.DiskFull(_logger);
        }
        else if (_isDiskFull && !isFull)
        {
            Log.DiskHasRoom(_logger);
        }

        _isDiskFull = isFull;
    }

    private void Tell(long bytes)
    {
        lock (_gate)
        {
            _dataBytes = bytes;
        }

        var isExceeded = Quota.IsActive(bytes, _quotaBytes);
        if (isExceeded && !_isExceeded)
        {
            Log.NoSpace(_logger, bytes, _quotaBytes);
        }
        else if (_isExceeded && !isExceeded)
        {
            Log.SpaceAgain(_logger, bytes, _quotaBytes);
        }

        _isExceeded = isExceeded;
    }
}
