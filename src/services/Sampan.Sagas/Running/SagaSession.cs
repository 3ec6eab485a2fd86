using Sampan.Connections;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>The sagas that one session of an instance executes. Any thread.</summary>
internal sealed class SagaSession : IAsyncDisposable
{
    // How many sagas with one name an instance executes at the same time, without those of others that it takes over.
    private const int OpenMax = 10_000;

    // Sagas that are taken over are written this many at a time.
    private const int TakenTogether = 64;

    private readonly SagaContext _context;
    private readonly long _revision;
    private readonly string? _restoredAtBegin;
    private readonly SagaStore _store;
    private readonly StartFence _fence;
    private readonly OpenSagas _open;
    private readonly CancellationTokenSource _lost;
    private readonly CancellationTokenSource _ending;
    private readonly CancellationToken _lostToken;
    private readonly CancellationToken _endingToken;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (SagaOwner Owner, Task Running)> _sagas = new(StringComparer.Ordinal);

    // For each ID, the number of requests that are storing a new saga with it.
    private readonly Dictionary<string, int> _starting = new(StringComparer.Ordinal);
    private readonly HashSet<string> _passedOver = new(StringComparer.Ordinal);
    private EtcdKeys? _requests;
    private EtcdKeys? _signals;
    private string? _restored;

    /// <summary>Creates a session whose key was written at a revision.</summary>
    /// <param name="context">What all sagas with this name share.</param>
    /// <param name="alarms">The keys of alarms.</param>
    /// <param name="id">How records name this session.</param>
    /// <param name="revision">The revision of its key.</param>
    /// <param name="lease">The lease of its key.</param>
    /// <param name="restored">The last restored backup of the cluster; null if none.</param>
    /// <param name="lost">The end of the session.</param>
    public SagaSession(
        SagaContext context,
        AlarmKeys alarms,
        string id,
        long revision,
        long lease,
        string? restored,
        CancellationToken lost)
    {
        (_context, Id, _revision, _restored, _restoredAtBegin) = (context, id, revision, restored, restored);
        _store = new SagaStore(context, alarms, $"{context.Keys.Instances}{id}", revision);
        _fence = new StartFence(context, id, revision, lease);
        _open = new OpenSagas(context, _store);
        _lost = CancellationTokenSource.CreateLinkedTokenSource(lost);
        _ending = CancellationTokenSource.CreateLinkedTokenSource(_lost.Token);

        // Callers can still have the session when it has ended.
        (_lostToken, _endingToken) = (_lost.Token, _ending.Token);
        Orphaned = new Signal(context.Time, context.Continuations);
    }

    /// <summary>Registers an instance, and opens its session.</summary>
    /// <param name="context">What all sagas with this name share.</param>
    /// <param name="alarms">The keys of alarms.</param>
    /// <param name="lease">The lease of the process.</param>
    /// <param name="number">Distinguishes it from earlier sessions of this process with the same lease.</param>
    /// <param name="lost">The end of the session.</param>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public static async Task<SagaSession> OpenAsync(
        SagaContext context, AlarmKeys alarms, long lease, long number, CancellationToken lost)
    {
        var keys = context.Keys;
        var restored = await context.Cluster.ReadAsync(EtcdRange.Key(keys.Restored), lost).ConfigureAwait(false);

        // Deletes the keys of earlier sessions of this process. Such a key remains if the cluster did not answer when
        // the session closed, and no instance would then take over the sagas of that session.
        var process = $"{SagaKeys.OwnerOf(lease)}-";
        var earlier = new EtcdTransaction()
            .Delete(EtcdRange.Prefix($"{keys.Instances}{process}"))
            .Delete(EtcdRange.Prefix($"{keys.Fences}{process}"));
        await context.Cluster.WriteAsync(earlier, lost).ConfigureAwait(false);
        var id = $"{process}{number}";
        var key = $"{keys.Instances}{id}";
        var written = await context.Cluster.WriteAsync(
            new EtcdTransaction().Put(key, Environment.MachineName, revision: 0, lease), lost).ConfigureAwait(false);
        return new SagaSession(
            context,
            alarms,
            id,
            written.Found.Find(key)?.ModRevision ?? written.Revision,
            lease,
            restored.Find(keys.Restored)?.Text,
            lost);
    }

    /// <summary>How records name this session.</summary>
    public string Id { get; }

    /// <summary>Is set when a saga may have no instance that executes it.</summary>
    public Signal Orphaned { get; }

    /// <summary>Whether the cluster was restored during this session, so its sagas differ from the records.</summary>
    public bool IsOutdated => !string.Equals(Restored(), _restoredAtBegin, StringComparison.Ordinal);

    /// <summary>
    /// Whether the key of this instance is unchanged, which all writes require. It is not enough that the key exists:
    /// a delayed request of <see cref="OpenAsync"/> can write it again after it was deleted.
    /// </summary>
    public bool IsRegistered(EtcdKeys instances) =>
        instances.Find($"{_context.Keys.Instances}{Id}")?.ModRevision == _revision;

    /// <summary>The sagas that this instance executes, and how many of them have an alarm.</summary>
    public (int Open, int Failing) Count()
    {
        lock (_gate)
        {
            return (_sagas.Count, _sagas.Values.Count(saga => saga.Owner.Saga.Record.Error is not null));
        }
    }

    /// <summary>Stores a new saga and begins to execute it, unless its ID is known.</summary>
    /// <exception cref="InvalidOperationException">Too many sagas are open, or the ID has a wrong record.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The saga can be stored.</exception>
    public Task<SagaStart> StartAsync(string id, SagaRecord record, CancellationToken stop) =>
        StartAsync(id, record, required: [], stop);

    /// <summary>The same if further keys are unchanged. If they are not, a new ID gets an empty result.</summary>
    public async Task<SagaStart> StartAsync(string id, SagaRecord record, UsedKey[] required, CancellationToken stop)
    {
        var mine = record with { Owner = Id, Restored = Restored() };
        Reserve(id, record.Tenant);
        try
        {
            var result = await _fence.CreateAsync(id, mine, required, stop).ConfigureAwait(false);
            if (result.IsApplied)
            {
                var revision = result.Found.Find($"{_context.Keys.Open}{id}")?.ModRevision ?? result.Revision;
                return new SagaStart(Run(new OpenSaga(id, mine, revision), isTakenOver: false), null, null);
            }

            var open = result.Found.Find($"{_context.Keys.Open}{id}");
            var ended = result.Found.Find($"{_context.Keys.Ended}{id}");
            return new SagaStart(
                (open ?? ended) is null ? null : Find(id),
                open is null ? null : SagaJson.ParseOpen(open) ?? throw Unreadable(open),
                ended is null ? null : SagaJson.ParseEnded(ended) ?? throw Unreadable(ended));
        }
        catch (Exception exception) when (exception is EtcdException or OperationCanceledException)
        {
            // The saga can be stored nevertheless, now or later. The takeover fences the request.
            Orphaned.Set();
            throw;
        }
        finally
        {
            Release(id);
        }
    }

    /// <summary>Returns the owner of a saga that this instance executes.</summary>
    public SagaOwner? Find(string id)
    {
        lock (_gate)
        {
            return _sagas.GetValueOrDefault(id).Owner;
        }
    }

    /// <summary>Hands the requests of operators to the owners of the sagas.</summary>
    public void Follow(EtcdKeys requests)
    {
        lock (_gate)
        {
            _requests = requests;
        }

        foreach (var key in requests.All.Keys)
        {
            if (Find(key[_context.Keys.Requests.Length..]) is { } owner)
            {
                Follow(owner, requests);
            }
        }
    }

    /// <summary>Keeps the stored signals, and wakes the sagas that have got a new one.</summary>
    public void FollowSignals(EtcdKeys signals)
    {
        EtcdKeys? before;
        lock (_gate)
        {
            (before, _signals) = (_signals, signals);
        }

        // An owner that reaches its wait after this check reads the signals afterward.
        foreach (var key in signals.All.Values.Where(key => before?.Find(key.Key)?.ModRevision != key.ModRevision)
            .Select(key => key.Key).Order(StringComparer.Ordinal))
        {
            if (Find(key[_context.Keys.Signals.Length..].Split('/')[0]) is { Saga.Record.WaitingFor: not null } owner)
            {
                owner.Wake();
            }
        }
    }

    /// <summary>
    /// Executes the open sagas that have no instance. Returns false if it left some to other instances, which may not
    /// be able to execute them.
    /// </summary>
    /// <param name="instances">The instances that exist.</param>
    /// <param name="isLast">Whether to take sagas that other instances have left.</param>
    public async Task<bool> TakeOverAsync(IReadOnlyCollection<string> instances, bool isLast)
    {
        await _fence.EnsureAsync(_lostToken).ConfigureAwait(false);
        var keys = _context.Keys;
        var restored = await _context.Cluster.ReadAsync(EtcdRange.Key(keys.Restored), _lostToken)
            .ConfigureAwait(false);
        SetRestored(restored.Find(keys.Restored)?.Text);
        var orphans = (await _open.ReadAsync(restored.Find(keys.Restored), _lostToken).ConfigureAwait(false))
            .Where(saga => !IsExecuted(saga, instances))
            .Select(saga => (Saga: saga, Obstacle: _open.FindObstacle(saga.Record))).ToList();
        var mine = orphans.FindAll(open => open.Obstacle is null && (isLast || IsMine(open.Saga, instances)));

        // The start of one of these sagas can have failed during the reads.
        await _fence.EnsureAsync(_lostToken).ConfigureAwait(false);
        foreach (var some in mine.Chunk(TakenTogether))
        {
            _endingToken.ThrowIfCancellationRequested();
            await Task.WhenAll(some.Select(open => TakeAsync(open.Saga))).ConfigureAwait(false);
        }

        foreach (var (saga, obstacle) in orphans)
        {
            if (isLast && obstacle is not null)
            {
                await _open.ReportUnknownAsync(saga, obstacle, _lostToken).ConfigureAwait(false);
            }
        }

        return isLast || mine.Count == orphans.Count;
    }

    /// <summary>Lets the current calls end, and begins no further ones.</summary>
    public async Task EndAsync(CancellationToken stop)
    {
        // Only waiting sagas are notified, and they end at once.
        _ending.Cancel();
        await EndedAsync().WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _lost.CancelAsync().ConfigureAwait(false);
        await EndedAsync().ConfigureAwait(false);
        _ending.Dispose();
        _lost.Dispose();
    }

    private static InvalidOperationException Unreadable(EtcdKeyValue key) =>
        new($"The key {key.Key} has a value that is not a saga. Delete the key, or use another ID.");

    private Task EndedAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll(_sagas.Values.Select(saga => saga.Running));
        }
    }

    private EtcdKeyValue? FindSignal(string key)
    {
        lock (_gate)
        {
            return _signals?.Find(key);
        }
    }

    private string? Restored()
    {
        lock (_gate)
        {
            return _restored;
        }
    }

    private void SetRestored(string? restored)
    {
        lock (_gate)
        {
            _restored = restored;
        }
    }

    // Keeps a takeover from executing a saga whose first write has no answer yet. Several requests can have the same
    // ID, and the write of any of them can win.
    private void Reserve(string id, string? tenant)
    {
        lock (_gate)
        {
            _starting[id] = HasRoomFor(tenant)
                ? _starting.GetValueOrDefault(id) + 1
                : throw new InvalidOperationException(
                    $"{OpenMax:N0} sagas \"{_context.Keys.Name}\" are open on this instance; no more can start now.");
        }
    }

    // The sagas of a tenant whose database is down pile up. Tenants with few open sagas can therefore exceed the limit.
    private bool HasRoomFor(string? tenant) => (_sagas.Count + _starting.Count) switch
    {
        < OpenMax => true,
        < 2 * OpenMax when tenant is not null => !_sagas.Values
            .Where(saga => string.Equals(saga.Owner.Saga.Record.Tenant, tenant, StringComparison.Ordinal))
            .Skip((OpenMax / 10) - 1).Any(),
        _ => false,
    };

    // If a takeover has skipped the saga because of the reservation, another takeover must follow.
    private void Release(string id)
    {
        var isPassedOver = false;
        lock (_gate)
        {
            if (--_starting[id] == 0)
            {
                _starting.Remove(id);
                isPassedOver = _passedOver.Remove(id);
            }
        }

        if (isPassedOver)
        {
            Orphaned.Set();
        }
    }

    // A later saga with the same ID can already have an owner.
    private void Forget(SagaOwner owner)
    {
        var id = owner.Saga.Id;
        lock (_gate)
        {
            if (_sagas.GetValueOrDefault(id).Owner == owner)
            {
                _sagas.Remove(id);
            }
        }
    }

    private bool IsMine(OpenSaga saga, IReadOnlyCollection<string> instances) =>
        string.Equals(Shares.InstanceOf(saga.Id, instances), Id, StringComparison.Ordinal);

    // Decides whether a takeover skips the saga. If the record names this instance, but no owner executes the saga, a
    // request stored it and got no answer.
    private bool IsExecuted(OpenSaga saga, IReadOnlyCollection<string> instances)
    {
        var owner = saga.Record.Owner;
        if (!string.Equals(owner, Id, StringComparison.Ordinal) && instances.Contains(owner, StringComparer.Ordinal))
        {
            return true;
        }

        lock (_gate)
        {
            if (_starting.ContainsKey(saga.Id))
            {
                _passedOver.Add(saga.Id);
                return true;
            }

            return _sagas.ContainsKey(saga.Id);
        }
    }

    private async Task TakeAsync(OpenSaga saga)
    {
        var restored = Restored();
        var isRestored = SagaOwner.IsRestored(saga.Record, restored);
        var taken = saga.Record with
        {
            Owner = Id,
            Error = isRestored ? SagaAlarms.RestoredText : saga.Record.Error,
        };
        var changes = new List<SagaAlarm> { new(SagaAlarms.UnknownOf(_context.Keys), Text: null) };
        if (isRestored)
        {
            changes.Add(new(SagaAlarms.RestoredOf(_context.Keys), SagaAlarms.RestoredTextOf(_context.Keys, saga)));
            changes.Add(new SagaAlarm(SagaAlarms.Of(_context.Keys, saga.Record), Text: null));
        }

        var written = await _store.WriteAsync(saga, taken, changes, used: null, _lostToken).ConfigureAwait(false);
        if (written is not null)
        {
            Log.TakenOver(
                _context.Logger, _context.Keys.Name, saga.Id, saga.Record.Steps[saga.Record.Position].Name);
            if (saga.Record.State == SagaState.Running
                && _context.Calls.FindAdded?.Invoke(saga.Record) is [_, ..] added)
            {
                Log.StepsSkipped(_context.Logger, _context.Keys.Name, saga.Id, string.Join(", ", added));
            }

            Run(written, isTakenOver: true);
        }
    }

    private SagaOwner Run(OpenSaga saga, bool isTakenOver)
    {
        EtcdKeys? requests;
        SagaOwner owner;
        var isKnown = new TaskCompletionSource(_context.Continuations);
        lock (_gate)
        {
            owner = new SagaOwner(_context, _store, saga, isTakenOver, _restored) { FindSignal = FindSignal };
            requests = _requests;
            _passedOver.Remove(saga.Id);

            // The saga outlives its request, and must behave as on any other instance.
            using (ExecutionContext.SuppressFlow())
            {
                _sagas[saga.Id] = (owner, ExecuteAsync(owner, isKnown.Task));
            }
        }

        isKnown.SetResult();

        if (requests is not null)
        {
            Follow(owner, requests);
        }

        return owner;
    }

    private void Follow(SagaOwner owner, EtcdKeys requests)
    {
        var key = requests.Find($"{_context.Keys.Requests}{owner.Saga.Id}");
        if (key is not null && SagaJson.ParseRequest(key) is { } request)
        {
            owner.Request(request);
        }
    }

    private async Task ExecuteAsync(SagaOwner owner, Task isKnown)
    {
        await isKnown.ConfigureAwait(false);
        var running = owner.RunAsync(_endingToken, _lostToken);
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Forget(owner);
        if (running.Exception is { } failure)
        {
            Log.OwnerFailed(_context.Logger, _context.Keys.Name, owner.Saga.Id, failure.GetBaseException());
        }

        if (!running.IsCompletedSuccessfully || !await running.ConfigureAwait(false))
        {
            Orphaned.Set();
        }
    }
}
