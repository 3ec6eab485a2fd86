using System.Threading.Tasks.Sources;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Requests;

/// <summary>
/// A request between the caller that awaits it and the workers that process it. One object is reused for many requests.
/// </summary>
/// <remarks>
/// Two sides hold it: the caller, until it has taken the result, and a worker, until it has settled it.
/// 1. Exactly one of settle (worker) and cancel (caller) wins, by one compare-exchange of <c>_phase</c>.
/// 2. The awaiting code gets the winner's outcome: a settled request is completed through
/// <see cref="ICompletionQueue"/>, a canceled one at once.
/// 3. Each side releases it once, by one decrement of <c>_holders</c>; the second one returns the object to its pool.
/// So it is never reused while one side may still access it.
/// 4. The caller's hold is the version of its value task. The caller releases it by an exchange, so a task that is
/// awaited again, or after the object was reused, finds another value and changes nothing.
/// 5. The worker's hold is a flag. The code that settles the request takes the flag and asserts that it was set. Until
/// then the request is in the store's <see cref="OpenRequests"/>.
/// </remarks>
internal sealed class PendingRequest :
    ICompletion, IResultWaiter, IValueTaskSource<ApplyResult>, IValueTaskSource<ReadResult>, IValueTaskSource
{
    private const int Open = 0;
    private const int Settled = 1;
    private const int Cancelled = 2;
    private const int NoToken = -1;

    private readonly PendingRequestPool _pool;
    private ManualResetValueTaskSourceCore<bool> _core;
    private CancellationTokenRegistration _registration;
    private int _phase;
    private int _holders;

    // The version whose result the caller may still take; none after it did.
    private int _handle = NoToken;
    private int _isWithWorker;

    // Links of the list of open requests, guarded by its lock.
    private OpenRequests? _open;
    private PendingRequest? _older;
    private PendingRequest? _newer;
    private Exception? _failure;
    private ApplyResult _applied;
    private ReadResult _read;

    /// <summary>Creates a request that belongs to a pool.</summary>
    public PendingRequest(PendingRequestPool pool) => _pool = pool;

    /// <summary>The kind of request.</summary>
    public RequestKind Kind { get; private set; }

    /// <summary>The group.</summary>
    public GroupId Group { get; private set; }

    /// <summary>
    /// The query or, until <see cref="CopyPayload"/>, the caller's command. Afterward <see cref="Envelope"/> has it.
    /// </summary>
    public ReadOnlyMemory<byte> Payload { get; private set; }

    /// <summary>
    /// Proposals: the payload of the entry, which is a <see cref="CommandEnvelope"/> whose header the worker writes.
    /// </summary>
    public Memory<byte> Envelope { get; set; }

    /// <summary>The commands for which this proposal stands; null if the payload is its only command.</summary>
    public PendingRun? Run { get; set; }

    /// <summary>The number of requests that it counts for.</summary>
    public int Count => Run?.Count ?? 1;

    /// <summary>The only term in which the command may be appended; null for any.</summary>
    public ulong? Term { get; set; }

    /// <summary>A read that is an object; null if the payload is the query.</summary>
    public IStateReader? Reader { get; private set; }

    /// <summary>The reads for which this request stands; null if it has a caller of its own.</summary>
    public ReadBatch? Batch { get; private set; }

    /// <summary>The last status that a watcher has seen.</summary>
    public GroupStatus? Seen { get; private set; }

    /// <summary>A membership change.</summary>
    public MembershipChange? Change { get; private set; }

    /// <summary>The target of a transfer.</summary>
    public ReplicaId Target { get; private set; }

    /// <summary>Workers only: the leader to which it was forwarded; none if it was not.</summary>
    public ReplicaId ForwardedTo { get; set; }

    /// <summary>The initial configuration of a group that is created.</summary>
    public Configuration? Initial { get; private set; }

    /// <summary>The bytes that it counts for among the open requests.</summary>
    public int Bytes { get; private set; }

    /// <summary>The load of its group among the open requests; null if it belongs to none.</summary>
    public GroupLoad? Load { get; set; }

    /// <summary>Workers only: the sequence number of a proposal.</summary>
    public ulong Sequence { get; set; }

    /// <summary>Workers only: the position of its entry, if known.</summary>
    public LogId Position { get; set; }

    /// <summary>Workers only: the index that must be applied before the read is answered.</summary>
    public ulong ReadIndex { get; set; }

    /// <summary>Workers only: whether processing started, so that it may take effect, unless it only reads.</summary>
    public bool IsBegun { get; set; }

    /// <summary>When a caller posted the proposal; the default if its stages are not measured.</summary>
    public Instant PostedAt { get; set; }

    /// <summary>When a worker began to process it, if its stages are measured.</summary>
    public Instant BegunAt { get; set; }

    /// <summary>When it was committed, if its stages are measured.</summary>
    public Instant CommittedAt { get; set; }

    /// <summary>Whether the caller canceled it.</summary>
    public bool IsCancelled => Volatile.Read(ref _phase) == Cancelled;

    /// <summary>The token for the value task of this use.</summary>
    public short Token => _core.Version;

    /// <summary>Starts a use of the object. Both sides hold it.</summary>
    public void Begin(RequestKind kind, GroupId group, ReadOnlyMemory<byte> payload)
    {
        Kind = kind;
        Group = group;
        Payload = payload;
        _phase = Open;
        _holders = 2;
        _handle = (ushort)Token;
        _isWithWorker = 1;
    }

    /// <summary>Starts a use for a read that is an object.</summary>
    public void Begin(RequestKind kind, GroupId group, IStateReader reader)
    {
        Begin(kind, group, ReadOnlyMemory<byte>.Empty);
        Reader = reader;
    }

    /// <summary>Starts a use for a batch of reads. No caller holds it, because each one awaits its read.</summary>
    public void Begin(RequestKind kind, GroupId group, ReadBatch batch, GroupLoad load)
    {
        Begin(kind, group, ReadOnlyMemory<byte>.Empty);
        (Batch, Load, _holders, _handle) = (batch, load, 1, NoToken);
    }

    /// <summary>Starts a use for a watcher of the status.</summary>
    public void Begin(GroupId group, GroupStatus seen)
    {
        Begin(RequestKind.Watch, group, ReadOnlyMemory<byte>.Empty);
        Seen = seen;
    }

    /// <summary>Starts a use for a membership change, a transfer or the creation of a group.</summary>
    public void Begin(
        RequestKind kind, GroupId group, MembershipChange? change, ReplicaId target, Configuration? initial)
    {
        Begin(kind, group, ReadOnlyMemory<byte>.Empty);
        Change = change;
        Target = target;
        Initial = initial;
    }

    /// <summary>Caller: cancellation ends the wait, not the request.</summary>
    public void ObserveCancellation(CancellationToken cancellation)
    {
        if (cancellation.CanBeCanceled)
        {
            _registration = cancellation.UnsafeRegister(
                static (state, token) => ((PendingRequest)state!).Cancel(token), this); // It is this request.
        }
    }

    /// <summary>
    /// Caller: copies the command or query before the call returns, because the caller may then reuse its memory. A
    /// command is copied into memory that becomes its entry, so this is its only copy.
    /// </summary>
    public void CopyPayload()
    {
        if (Run is { } run)
        {
            run.CopyCommands();
        }
        else if (Kind == RequestKind.Propose)
        {
            Payload.CopyTo(Envelope[CommandEnvelope.HeaderBytes..]);
            Payload = default;
        }
        else if (!Payload.IsEmpty)
        {
            Payload = Payload.ToArray();
        }
    }

    /// <summary>Caller: the request is refused before a worker sees it.</summary>
    public void Refuse(RaftException failure)
    {
        var isOurs = TryLetGo();
        Invariant.Holds(isOurs);
        _failure = failure;
        Release();
        Complete();
    }

    /// <summary>Worker: the command was applied. Releases the request.</summary>
    public void Settle(ApplyResult result, ICompletionQueue completions)
    {
        if (Run?.Gap is var (code, message))
        {
            Fail(code, RequestOutcome.Unknown, message, completions);
            return;
        }

        Run?.Settle(result, completions);
        if (TryLetGo())
        {
            _applied = result;
            completions.Enqueue(this);
        }

        Release();
    }

    /// <summary>Worker: the query was answered. Releases the request.</summary>
    public void Settle(ReadResult result, ICompletionQueue completions)
    {
        if (TryLetGo())
        {
            _read = result;
            completions.Enqueue(this);
        }
        else
        {
            result.View?.Dispose();
        }

        Release();
    }

    /// <summary>Worker: lets no more reads join, if this is a batch.</summary>
    public void CloseBatch()
    {
        if (Batch is not null)
        {
            _open?.CloseBatch(this);
        }
    }

    /// <summary>
    /// Worker: delivers the answered reads of a batch, and releases the request after the last one. Their capacity is
    /// freed first, because their callers can send the next requests at once.
    /// </summary>
    public void DeliverReads(ICompletionQueue completions)
    {
        Invariant.Holds(Batch is not null && _open is not null);
        if (Batch.Unanswered is not null)
        {
            _open.RemoveAnswered(this);
            Batch.Deliver(completions);
            return;
        }

        TryLetGo();
        Batch.Deliver(completions);
        Release();
    }

    /// <summary>Worker: the request succeeded. Releases the request.</summary>
    public void Settle(ICompletionQueue completions) => Settle(default(ApplyResult), completions);

    /// <summary>
    /// Worker: the memory of the command now belongs to an entry. Its bytes count until the request is answered.
    /// </summary>
    public void ReleaseEnvelope() => Envelope = default;

    /// <summary>Worker: releases a canceled request.</summary>
    public void Abandon()
    {
        var isOurs = TryLetGo();
        Invariant.Holds(!isOurs);
        Release();
    }

    /// <summary>
    /// Fails the request after the workers stopped. If it was not started, or only reads, it had no effect.
    /// </summary>
    public void FailUnserved(RaftErrorCode code, string message, ICompletionQueue completions)
    {
        var isHarmless = !IsBegun || Kind is RequestKind.Read or RequestKind.ReadLocal
            or RequestKind.ReadFromLeader or RequestKind.Watch;
        Fail(code, isHarmless ? RequestOutcome.NotApplied : RequestOutcome.Unknown, message, completions);
    }

    /// <summary>Links it into the list of open requests, behind <paramref name="older"/>.</summary>
    public void Enlist(OpenRequests open, int bytes, PendingRequest? older)
    {
        Invariant.Holds(_open is null && _older is null && _newer is null);
        _open = open;
        Bytes = bytes;
        _older = older;
        if (older is not null)
        {
            older._newer = this;
        }
    }

    /// <summary>Removes it from the list of open requests, and returns its neighbors.</summary>
    public (PendingRequest? Older, PendingRequest? Newer) Delist()
    {
        Invariant.Holds(_open is not null);
        var neighbours = (_older, _newer);
        if (_older is not null)
        {
            _older._newer = _newer;
        }

        if (_newer is not null)
        {
            _newer._older = _older;
        }

        (_open, _older, _newer) = (null, null, null);
        return neighbours;
    }

    /// <summary>Worker: the request failed. Releases the request.</summary>
    public void Fail(
        RaftErrorCode code,
        RequestOutcome outcome,
        string message,
        ICompletionQueue completions,
        Exception? cause = null)
    {
        if (Batch is not null)
        {
            CloseBatch();
            Batch.Fail(code, message, cause);
            DeliverReads(completions);
            return;
        }

        if (TryLetGo())
        {
            // The term that a proposal needs has ended.
            var isFinal = Term is not null && code == RaftErrorCode.LeaderChanged;
            _failure = new RaftException(code, outcome, message, cause) { IsFinal = isFinal };
            completions.Enqueue(this);
        }

        Release();
    }

    /// <inheritdoc/>
    public void Complete()
    {
        _registration.Dispose();
        if (_failure is null)
        {
            _core.SetResult(true);
        }
        else
        {
            _core.SetException(_failure);
        }
    }

    /// <inheritdoc/>
    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    /// <inheritdoc/>
    public void OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    ApplyResult IValueTaskSource<ApplyResult>.GetResult(short token)
    {
        var result = _applied;
        Take(token);
        return result;
    }

    ReadResult IValueTaskSource<ReadResult>.GetResult(short token)
    {
        var result = _read;
        Take(token);
        return result;
    }

    void IValueTaskSource.GetResult(short token) => Take(token);

    // Whether the worker reports the outcome; false if the caller canceled. The code that calls this releases the
    // worker's hold.
    private bool TryLetGo()
    {
        Invariant.Holds(Interlocked.Exchange(ref _isWithWorker, 0) == 1);
        _open?.Remove(this);
        return Interlocked.CompareExchange(ref _phase, Settled, Open) == Open;
    }

    private void Cancel(CancellationToken token)
    {
        if (Interlocked.CompareExchange(ref _phase, Cancelled, Open) == Open)
        {
            _core.SetException(new OperationCanceledException(token));
        }
    }

    // Throws and changes nothing if the task is awaited twice or read before its end.
    private void Take(short token)
    {
        if (_core.GetStatus(token) == ValueTaskSourceStatus.Pending)
        {
            throw new InvalidOperationException("the request has no outcome yet: await it");
        }

        if (Interlocked.CompareExchange(ref _handle, NoToken, (ushort)token) != (ushort)token)
        {
            throw new InvalidOperationException("the outcome of the request was taken before: await it once");
        }

        try
        {
            _core.GetResult(token);
        }
        finally
        {
            Release();
        }
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            _core.Reset();
            _registration = default;
            _failure = null;
            _applied = default;
            _read = default;
            Payload = default;
            Envelope = default;
            Reader = null;
            Batch = null;
            Run = null;
            Seen = null;
            Term = null;
            Change = null;
            Initial = null;
            Load = null;
            Target = default;
            ForwardedTo = default;
            Sequence = 0;
            Position = default;
            ReadIndex = 0;
            IsBegun = false;
            PostedAt = default;
            _pool.Return(this);
        }
    }
}
