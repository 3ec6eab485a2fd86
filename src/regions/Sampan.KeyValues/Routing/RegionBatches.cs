using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;

namespace Sampan.Routing;

/// <summary>
/// Joins the single writes, the steps, or the gets that callers send to one region at the same time. They share a log
/// entry, or a read index and a view. Any thread.
/// </summary>
/// <param name="region">Sends the batches.</param>
/// <param name="directory">Runs the callers.</param>
/// <param name="rounds">Decides when a batch leaves.</param>
/// <param name="unsettled">Gets the writes that are canceled; null for batches of gets.</param>
internal sealed class RegionBatches(
    RegionClient region, IRegionDirectory directory, BatchRounds rounds, UnsettledWrites? unsettled)
{
    /// <summary>A larger request is sent alone.</summary>
    public const int ItemBytesMax = 16 << 10;

    private const int ItemsMax = 256;
    private const int BytesMax = 48 << 10;

    // Guards the batch that takes more requests, and the sizes of the two latest ones. A full batch and a short rest
    // often alternate, so the next one gets the memory of the larger. It also guards the deferred steps.
    private readonly Lock _gate = new();
    private readonly Queue<ReadOnlyMemory<byte>> _deferred = new();
    private Batch? _open;
    private int _lastBytes;
    private int _earlierBytes;

    /// <summary>The command of a batch of writes. For steps, the operand of each item is the encoded step.</summary>
    public RegionCommandKind Kind { get; init; } = RegionCommandKind.WriteEach;

    /// <summary>Whether the requests are steps of writes across regions, and not whole writes.</summary>
    public bool IsOfSteps { get; init; }

    private bool IsWrite => unsettled is not null;

    /// <summary>
    /// Sends an operation, or reads its key. Returns null if the request had no effect and must be sent alone, because
    /// the batch was too large or was refused, perhaps for the request of another caller. A request that is canceled
    /// before its batch leaves is not sent.
    /// </summary>
    public Task<RegionResult?> SendAsync(in WriteOperation item, CancellationToken cancellation)
    {
        var caller = new Caller(item.Key, cancellation);
        Batch? begun = null;
        lock (_gate)
        {
            if (_open is not { } batch)
            {
                batch = begun = new Batch(BatchFormat.Begin(IsWrite, Math.Max(_lastBytes, _earlierBytes), Kind));
                _earlierBytes = _lastBytes;
            }

            var start = batch.Request.Written.Length;
            batch.Callers.Add(caller);
            if (RegionFormat.HasSteps(Kind))
            {
                batch.Request.Raw(item.Operand.Span);
            }
            else if (IsWrite)
            {
                item.WriteTo(batch.Request);
            }
            else
            {
                batch.Request.Bytes(item.Key.Span);
            }

            _lastBytes = batch.Request.Written.Length;
            caller.Item = start.._lastBytes;
            _open = batch.Callers.Count < ItemsMax && _lastBytes < BytesMax ? batch : null;
        }

        if (begun is not null)
        {
            _ = RunAsync(begun);
        }

        rounds.Add(begun, IsOfSteps);
        return IsWrite && cancellation.CanBeCanceled
            ? WaitAsync(caller, item, cancellation)
            : caller.Task.WaitAsync(cancellation);
    }

    /// <summary>Keeps a step for the next batch, unless many wait. Its result is discarded.</summary>
    public bool TryDefer(ReadOnlyMemory<byte> step)
    {
        lock (_gate)
        {
            if (_deferred.Count == ItemsMax)
            {
                return false;
            }

            _deferred.Enqueue(step);
            return true;
        }
    }

    // A batch that has left is sent until it has an answer, also without this caller.
    private async Task<RegionResult?> WaitAsync(Caller caller, WriteOperation item, CancellationToken cancellation)
    {
        try
        {
            return await caller.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            var operations = RegionFormat.HasSteps(Kind)
                ? RegionFormat.OperationsOf(TransactionStep.CommandOf(item.Operand.Span, Kind))
                : [item];
            unsettled?.Follow(operations ?? [], caller.Task);
            throw;
        }
    }

    private int AddDeferred(ByteWriter request)
    {
        lock (_gate)
        {
            var (count, end) = (0, request.Written.Length + BytesMax);
            for (; request.Written.Length < end && _deferred.TryDequeue(out var step); count++)
            {
                request.Raw(step.Span);
            }

            return count;
        }
    }

    private async Task RunAsync(Batch batch)
    {
        await batch.Task.ConfigureAwait(false);
        lock (_gate)
        {
            _open = _open == batch ? null : _open;
        }

        batch = batch.Callers.Exists(static caller => caller.IsCanceled) ? WithoutCanceled(batch) : batch;
        if (batch.Callers.Count == 0)
        {
            return;
        }

        var period = rounds.Begin(batch.Callers.Count);

        // An interceptor of the application may throw any exception.
        var sending = SendAsync(batch);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var failure = sending.IsCanceled ? new TaskCanceledException(sending) : sending.Exception?.InnerException;
        foreach (var caller in batch.Callers)
        {
            // The caller's code may block, so each one runs by itself.
            caller.Failure = failure;
            directory.Post(caller);
        }

        rounds.End(period, batch.Callers.Count);
    }

    private Batch WithoutCanceled(Batch batch)
    {
        var rest = new Batch(BatchFormat.Begin(IsWrite, batch.Request.Written.Length, Kind));
        foreach (var caller in batch.Callers)
        {
            if (caller.IsCanceled)
            {
                directory.Post(caller);
                continue;
            }

            rest.Request.Raw(batch.Request.Written[caller.Item]);
            rest.Callers.Add(caller);
        }

        return rest;
    }

    private async Task SendAsync(Batch batch)
    {
        try
        {
            var request = BatchFormat.End(batch.Request, IsWrite, batch.Callers.Count + AddDeferred(batch.Request));
            var all = IsWrite
                ? await region.WriteAsync(request, CancellationToken.None).ConfigureAwait(false)
                : await region.ReadAsync(request, ReadConsistency.Linearizable, default).ConfigureAwait(false);
            for (var i = 0; i < batch.Callers.Count; i++)
            {
                batch.Callers[i].Answer = IsWrite
                    ? BatchFormat.ResultOfWrite(all, i)
                    : BatchFormat.ResultOfGet(all, i, batch.Callers[i].Key.Span);
            }
        }
        catch (RaftException refusal) when ((!IsWrite || refusal.Outcome == RequestOutcome.NotApplied)
            && refusal.Code is RaftErrorCode.AccessDenied or RaftErrorCode.NoSpace or RaftErrorCode.TooLarge
                or RaftErrorCode.InvalidRequest or RaftErrorCode.UnknownCommand)
        {
            // Each caller sends its request alone.
        }
    }

    private sealed class Batch(ByteWriter request) : TaskCompletionSource, ICompletion
    {
        public ByteWriter Request => request;

        public List<Caller> Callers { get; } = [];

        public void Complete() => SetResult();
    }

    private sealed class Caller(ReadOnlyMemory<byte> key, CancellationToken cancellation)
        : TaskCompletionSource<RegionResult?>, ICompletion
    {
        public ReadOnlyMemory<byte> Key => key;

        public bool IsCanceled => cancellation.IsCancellationRequested;

        // Where its bytes are in the batch that it has joined.
        public Range Item { get; set; }

        public RegionResult? Answer { get; set; }

        public Exception? Failure { get; set; }

        public void Complete() => _ = IsCanceled ? TrySetCanceled(cancellation)
            : Failure is null ? TrySetResult(Answer)
            : TrySetException(Failure);
    }
}
