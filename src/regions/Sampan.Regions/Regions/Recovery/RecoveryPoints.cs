using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Regions.Backups;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Recovery;

/// <summary>
/// Keeps a recent <see cref="RecoveryPoint"/> on a learner. The learner asks the placement leader to freeze the regions
/// as for a backup, and finds the marks in their logs. So writes wait only for voters, and only if the learner runs and
/// has later writes than its point. Any thread.
/// </summary>
internal sealed class RecoveryPoints(StoreHost host, RegionStore store, IFileSystem files, PointFile? stored)
{
    // Writes wait for at most this part of the time, however many regions there are.
    private const int PauseFactor = 10;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1), _poll = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _patienceMax = TimeSpan.FromSeconds(16), _checkLimit = TimeSpan.FromSeconds(4);

    // The first write across regions needs a point before it, but most stores never have such a write.
    private static readonly TimeSpan _rareInterval = TimeSpan.FromMinutes(1);

    // Otherwise old values would fill the disk, and a recovery could discard the writes of months.
    private static readonly TimeSpan _ageMax = TimeSpan.FromHours(1);

    private readonly long _started = host.Time.GetTimestamp();

    // Invariant: the file describes the point, except before the first check.
    private volatile PointFile? _file = stored;
    private volatile RecoveryPoint? _point, _flushed;
    private volatile bool _isWanted, _isFlushWanted, _isOld;

    // Only the check uses the first field, and only the requests use the others.
    private long? _behindSince;
    private TimeSpan _patience = _interval, _lastTaken;

    /// <summary>Whether this store has seen a step of a write across regions.</summary>
    public bool HasSteps => _file?.HasSteps == true || store.HasSteps;

    /// <summary>How long this store has been running.</summary>
    public TimeSpan Uptime => host.Time.GetElapsedTime(_started);

    /// <summary>Says that this learner has needed a new point for minutes; null if it has not.</summary>
    public string? Warning => !_isOld ? null
        : _point is { } point ? $"would discard the writes of keys after {point.Time.UtcDateTime:u}"
        : "could keep parts of writes across regions";

    private bool HasDatabase => store.Machines.All.Any(region => region.Value.WrittenIndex > 0);

    private IEnumerable<KeyRange> Ranges =>
        store.Machines.All.Select(region => region.Value.Report.Range).OfType<KeyRange>();

    /// <summary>Returns the latest point, without keys that the rules of this state keep from this store.</summary>
    public RecoveryPoint? FindLatest(PlacementState state) => store.Undo.FindLatest(keys => IsExcluded(state, keys));

    /// <summary>Declares the job.</summary>
    public StoreJob DeclareJob() => new("keep a recovery point", CheckAsync)
    {
        Needs = RegionNumber.Placement,
        Interval = () => _file is null ? _interval : _poll,
        IsOptional = true,
    };

    /// <summary>Answers <see cref="Question.Freeze"/>.</summary>
    public Task<byte[]> AnswerAsync()
    {
        var answer = Task.FromResult<byte[]>([0]);
        host.Jobs.Begin("freeze the regions for a learner", key: 0, stopping => answer = TryFreezeAsync(stopping));
        return answer;
    }

    /// <summary>Waits a moment for a new point. Returns whether a recovery keeps what this store has now.</summary>
    public async Task<bool> TryCatchUpAsync(CancellationToken cancellation)
    {
        var reports = store.Machines.All.Select(region => (region.Key, region.Value.Report)).ToArray();
        for (var begun = host.Time.GetTimestamp(); HasDatabase;)
        {
            var point = _point;
            var isRecent = HasAll(point);
            if (isRecent && HasAll(_flushed))
            {
                break;
            }

            if (host.Time.GetElapsedTime(begun) >= _checkLimit)
            {
                return false;
            }

            _ = isRecent ? _isFlushWanted = true : _isWanted = true;
            await Task.Delay(_poll / 4, host.Time, cancellation).ConfigureAwait(false);
        }

        return true;

        bool HasAll(RecoveryPoint? point) =>
            point is not null && Array.TrueForAll(reports, region => point.Includes(region.Key, region.Report));
    }

    private async Task CheckAsync(CancellationToken stopping)
    {
        if (host.StatusOf(RegionNumber.Placement) is not { Configuration: var members } status)
        {
            return;
        }

        if (members.IsLearner(status.Replica) && (_file is not null || HasDatabase))
        {
            await KeepLatestAsync().ConfigureAwait(false);
            if (await IsDueAsync().ConfigureAwait(false) && members.TryGetMember(status.Leader, out var leader))
            {
                host.Jobs.Begin("ask for a recovery point", key: 0, ended => AskAsync(leader.Store.Value, ended));
            }
        }
        else if (members.IsVoter(status.Replica) && (_file is not null || store.Undo.HasRecords)
            && members.RecoveryGeneration == store.Replicas.State.RecoveryGeneration)
        {
            // The learner was promoted, or its recovery is complete.
            (store.Undo.IsOn, _isOld, _behindSince) = (false, false, null);
            await SaveAsync(point: null, file: null, store.Undo.Clear).ConfigureAwait(false);
        }
    }

    private async Task KeepLatestAsync()
    {
        var (latest, isFirst) = (FindLatest(store.Replicas.State), _point is null);
        var file = new PointFile(latest?.Time, HasSteps);
        if (latest is not null && latest.Backup != _point?.Backup)
        {
            _behindSince = null;
            await SaveAsync(latest, file, () => store.Undo.Trim(latest)).ConfigureAwait(false);
        }
        else if (file != _file)
        {
            await SaveAsync(latest, file, () => store.Undo.IsOn = true).ConfigureAwait(false);
        }

        // After a crash, a snapshot can have replaced the log that would repeat a mark. An earlier point then counts.
        if (latest is not null && (isFirst || _isFlushWanted))
        {
            _isFlushWanted = false;
            await host.RunBlockingAsync("recovery-point", () =>
            {
                store.Undo.Flush();
                return true;
            }).ConfigureAwait(false);
            _flushed = latest;
        }
    }

    private async Task<bool> IsDueAsync()
    {
        var (point, hasAllKeys) = (_point, HasAllKeys());
        var isBehind = point is null || !hasAllKeys
            || !store.Machines.All.All(region => point.Includes(region.Key, region.Value.Report));
        _behindSince = isBehind ? _behindSince ?? host.Time.GetTimestamp() : null;
        var age = _behindSince is { } since ? host.Time.GetElapsedTime(since) : TimeSpan.Zero;
        if (age >= _ageMax && store.Undo.HasRecords)
        {
            host.Events.OnRemark("this learner deletes its recovery point, because it has got no new one for an hour");
            await SaveAsync(point: null, new PointFile(Time: null, HasSteps), store.Undo.Clear).ConfigureAwait(false);
            _behindSince = null;
        }

        var isNeeded = isBehind && HasSteps && store.HasBoundary;
        _isOld = isNeeded && age >= 2 * _rareInterval && (hasAllKeys || point is not null);
        return isBehind && hasAllKeys && (isNeeded || point is null || _isWanted || age >= _rareInterval);
    }

    // A learner can still be receiving its regions.
    private bool HasAllKeys() => RecoveryPoint.FindHoles(Ranges).All(hole => IsExcluded(store.Replicas.State, hole));

    // A replica that is still here needs a mark, because a recovery would keep its keys without a warning.
    private bool IsExcluded(PlacementState state, KeyRange keys) => !Ranges.Any(range => range.Overlaps(keys))
        && state.Stores.GetValueOrDefault(host.Self.Value) is { } self
        && new RuleTable(state.Rules).Excludes(keys, self.Report.Zone);

    private Task<bool> SaveAsync(RecoveryPoint? point, PointFile? file, Action afterward) =>
        host.RunBlockingAsync("recovery-point", () =>
        {
            PointFile.Write(files, store.Database.DataPath, file);
            afterward();
            (_point, _file) = (point, file);
            return true;
        });

    private async Task AskAsync(ulong leader, CancellationToken stopping)
    {
        var (begun, before) = (host.Time.GetTimestamp(), _point);
        _isWanted = false;
        var answers = await host.Questions.AskAsync([leader], Question.Freeze, [], _patienceMax, stopping)
            .ConfigureAwait(false);
        var answer = answers.GetValueOrDefault(leader);

        // A broken link says nothing about the regions, and neither does a single stall. Their holds end by themselves.
        var taken = answer is null ? TimeSpan.Zero : host.Time.GetElapsedTime(begun);
        var heldTicks = Math.Min(Math.Min(taken.Ticks, _lastTaken.Ticks), RegionBackups.HoldTicks);
        _lastTaken = taken;
        await Task.Delay(TimeSpan.FromTicks(Math.Max(_interval.Ticks, PauseFactor * heldTicks)), host.Time, stopping)
            .ConfigureAwait(false);

        // More marks are of no use to a learner that lags.
        while (answer is [1] && _point == before && host.Time.GetElapsedTime(begun) < _patience)
        {
            await Task.Delay(_poll, host.Time, stopping).ConfigureAwait(false);
        }

        _patience = _point != before ? _interval : Backoff.Next(_patience, _interval, _patienceMax);
    }

    private async Task<byte[]> TryFreezeAsync(CancellationToken stopping)
    {
        try
        {
            var run = new BackupRun(host, store, sources: null, _ => Task.CompletedTask, stopping);
            await run.FreezeOnceAsync().ConfigureAwait(false);
            return [1];
        }
        catch (RaftException)
        {
            // The learner asks again soon.
            return [0];
        }
        catch (OperationCanceledException)
        {
            return [0];
        }
    }
}
