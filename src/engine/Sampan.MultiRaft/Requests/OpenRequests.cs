using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Requests;

/// <summary>
/// The open requests of a store, from their acceptance until a worker releases them. They are limited in number and
/// bytes, and each is answered exactly once when the store stops (I-34). Any thread.
/// </summary>
/// <remarks>
/// Why no request is lost: 1. A request is in this list before a worker can see it. 2. A worker releases a request by
/// the one step that removes it from the list, which is asserted to happen once. 3. The list is closed before its
/// requests fail, and they fail when no worker runs anymore. So every request that a failed or stopped worker left, in
/// a mailbox, in a round or in a failed state machine, is in this list.
/// </remarks>
internal sealed class OpenRequests
{
    // A group may use at most this many times the remaining capacity. So other groups always find capacity, however
    // many groups stand still (I-51), and a single group can use nearly all of it.
    private const int ShareMax = 8;

    private const int ReserveMax = 1024;

    private readonly StoreOptions _options;
    private readonly ICompletionQueue _completions;

    // Guards all fields below and the links of the requests. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private PendingRequest? _oldest;
    private PendingRequest? _newest;
    private int _count;
    private long _bytes;
    private string? _closed;
    private bool _isFailed;

    // Memory for the commands of accepted proposals.
    private readonly ByteChunks _chunks = new();

    /// <summary>An empty list.</summary>
    public OpenRequests(StoreOptions options, ICompletionQueue completions)
    {
        _options = options;
        _completions = completions;
    }

    /// <summary>Number of open requests.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _count;
            }
        }
    }

    /// <summary>The used part of the limits, 1 if new requests are refused.</summary>
    public double Usage
    {
        get
        {
            lock (_gate)
            {
                return Math.Max((double)_count / _options.RequestsMax, (double)_bytes / _options.RequestBytesMax);
            }
        }
    }

    /// <summary>
    /// Adds a request, or returns why it is refused. It belongs to a worker from here on. A proposal gets the memory
    /// for its commands. A run needs room for only one command, because the limit can be below its length.
    /// </summary>
    public RaftException? TryAdd(PendingRequest request)
    {
        var bytes = request.Run?.CountBytes() ?? request.Payload.Length;
        lock (_gate)
        {
            if (_closed is not null || (!HasCapacity(request.Load, bytes) && !FitsInReserve(request)))
            {
                return Refusal();
            }

            if (request.Run is { } run)
            {
                run.Reserve(_chunks);
            }
            else if (request.Kind == RequestKind.Propose)
            {
                request.Envelope = _chunks.Take(CommandEnvelope.HeaderBytes + bytes);
            }

            Note(request.Load, request.Count, bytes);
            Enlist(request, bytes);
            return null;
        }
    }

    /// <summary>
    /// Adds a read to the open batch of its group, or fails it. Each read counts as a request. If the read opens a
    /// batch, this returns the request of the batch, which the caller must pass to the group worker.
    /// </summary>
    public PendingRequest? Join(
        JoinedRead read, RequestKind kind, GroupId group, GroupLoad load, PendingRequestPool pool)
    {
        lock (_gate)
        {
            if (_closed is null && HasCapacity(load, read.Query.Length))
            {
                Note(load, read.Count, read.Query.Length);
                if ((kind == RequestKind.Read ? load.Reads : load.LocalReads) is { } open)
                {
                    open.Add(read);
                    return null;
                }

                var batch = kind == RequestKind.Read ? load.Reads = new() : load.LocalReads = new();
                batch.Add(read);
                var request = pool.Rent();
                request.Begin(kind, group, batch, load);
                Enlist(request, bytes: 0);
                return request;
            }

            read.Fail(Refusal());
        }

        read.Deliver(_completions);
        return null;
    }

    /// <summary>Lets no more reads join the batch of a request.</summary>
    public void CloseBatch(PendingRequest request)
    {
        lock (_gate)
        {
            Invariant.Holds(request.Load is not null);
            var load = request.Load;
            load.Reads = load.Reads == request.Batch ? null : load.Reads;
            load.LocalReads = load.LocalReads == request.Batch ? null : load.LocalReads;
        }
    }

    /// <summary>Frees the capacity of the answered reads of a batch that has further reads.</summary>
    public void RemoveAnswered(PendingRequest request)
    {
        lock (_gate)
        {
            Invariant.Holds(request.Batch?.Unanswered is not null);
            Note(request.Load, -request.Batch.Answered.Count, -request.Batch.Answered.Bytes);
        }
    }

    /// <summary>Removes a request that a worker released.</summary>
    public void Remove(PendingRequest request)
    {
        lock (_gate)
        {
            var (count, bytes) = request.Batch?.Answered ?? (request.Count, request.Bytes);
            Note(request.Load, -count, -bytes);
            var (older, newer) = request.Delist();
            _oldest = _oldest == request ? newer : _oldest;
            _newest = _newest == request ? older : _newest;
            Invariant.Holds(_count >= 0 && _bytes >= 0 && (_oldest is null) == (_count == 0));
        }
    }

    /// <summary>
    /// Refuses new requests from now on, because the store stops or failed. Only the first reason counts.
    /// </summary>
    public void Close(string reason)
    {
        lock (_gate)
        {
            _closed ??= reason;
        }
    }

    /// <summary>
    /// Fails all open requests after the workers stopped, the oldest first. Returns why the list was closed, or null if
    /// this was done before.
    /// </summary>
    public string? FailAll()
    {
        string? reason;
        lock (_gate)
        {
            reason = _closed;
            if (_isFailed)
            {
                return null;
            }

            _isFailed = true;
        }

        Invariant.Holds(reason is not null);
        while (Oldest is { } request)
        {
            request.FailUnserved(RaftErrorCode.Stopped, reason, _completions);
        }

        return reason;
    }

    // The caller holds the lock.
    private RaftException Refusal() => _closed is not null
        ? new(RaftErrorCode.Stopped, RequestOutcome.NotApplied, _closed)
        : new(RaftErrorCode.Busy, RequestOutcome.NotApplied, "too many requests are waiting on this store");

    // The caller holds the lock.
    private void Enlist(PendingRequest request, int bytes)
    {
        request.Enlist(this, bytes, _newest);
        _oldest ??= request;
        _newest = request;
    }

    // The caller holds the lock.
    private bool HasCapacity(GroupLoad? load, int bytes)
    {
        var capacity = _options.RequestsMax - _count;
        var budgetBytes = _options.RequestBytesMax - _bytes;
        var hasCapacity = capacity > 0 && (_bytes == 0 || bytes <= budgetBytes);
        return hasCapacity
            && (load is null || (load.Count < ShareMax * (long)capacity && load.Bytes <= ShareMax * budgetBytes));
    }

    // Requests pile up on a store whose disk hangs, and it must still be able to hand over its groups. The caller holds
    // the lock.
    private bool FitsInReserve(PendingRequest request) => _count - ReserveMax < _options.RequestsMax
        && (request.Kind == RequestKind.Transfer
            || (request.Kind == RequestKind.ReadFromLeader && request.Group == RemoteRequests.Address));

    // The caller holds the lock.
    private void Note(GroupLoad? load, int requests, long bytes)
    {
        _count += requests;
        _bytes += bytes;
        if (load is not null)
        {
            load.Count += requests;
            load.Bytes += bytes;
        }
    }

    private PendingRequest? Oldest
    {
        get
        {
            lock (_gate)
            {
                return _oldest;
            }
        }
    }
}
