using System.Diagnostics;
using System.Runtime.CompilerServices;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.Routing;

/// <summary>Sends requests to one region. Any thread.</summary>
internal sealed class RegionClient
{
    // A longer write gains nothing from sharing an entry.
    private const int JoinedOperationsMax = 32;

    // More previous values, together with those of other callers, could exceed the size of an answer.
    private const int JoinedValuesMax = 2;

    private readonly IGroupChannel _channel;
    private readonly RequestRetries _retries;
    private readonly CommandSender _sender;
    private PollSender? _polls;

    // Null in the agents of a store, which send no writes of callers.
    private readonly UnansweredCommands? _unanswered;

    // Null if this client sends each request alone. A batch is one command, so each kind of steps has its own.
    private readonly RegionBatches? _writes;
    private readonly RegionBatches? _severalKeys;
    private readonly RegionBatches? _gets;
    private readonly RegionBatches? _steps;
    private readonly RegionBatches? _presenceSteps;
    private readonly RegionBatches? _rangeSteps;
    private readonly RegionBatches? _messageSteps;

    /// <summary>A client of the region at the end of this channel.</summary>
    public RegionClient(IGroupChannel channel, TimeSpan requestTimeout, TimeProvider time)
    {
        _channel = channel;
        _retries = new RequestRetries(requestTimeout, time);
        _sender = new CommandSender(channel, _retries, RegionLimits.OpenMax);
    }

    /// <summary>A client that joins the requests of its callers.</summary>
    public RegionClient(
        IRegionDirectory directory, GroupId region, ClientBatching shared, TimeSpan requestTimeout, TimeProvider time)
        : this(directory.Open(region), requestTimeout, time)
    {
        _unanswered = new UnansweredCommands(_channel, _retries, shared.Unsettled);
        _writes = new(this, directory, shared.Writes, shared.Unsettled);

        // A member may refuse these when it is busy, but not a batch with a step that completes a write.
        _severalKeys = new(this, directory, shared.Writes, shared.Unsettled) { Kind = RegionCommandKind.Steps };
        _gets = new(this, directory, shared.Gets, unsettled: null);
        _steps = ForSteps(RegionCommandKind.Steps);
        _presenceSteps = ForSteps(RegionCommandKind.PresenceSteps);
        _rangeSteps = ForSteps(RegionCommandKind.RangeSteps);
        _messageSteps = ForSteps(RegionCommandKind.MessageSteps);

        RegionBatches ForSteps(RegionCommandKind kind) =>
            new(this, directory, shared.Writes, shared.Unsettled) { Kind = kind, IsOfSteps = true };
    }

    /// <summary>Sends an atomic write, which takes effect at most once.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RegionResult> WriteAsync(WriteOperation[] writes, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var joined = FindBatches(writes) is { } batches
            ? await batches.SendAsync(ItemOf(writes), cancellation).ConfigureAwait(false)
            : null;
        return joined ?? await WriteAsync(RegionFormat.Write(writes), cancellation).ConfigureAwait(false);
    }

    /// <summary>Sends an encoded <see cref="TransactionStep"/>, which takes effect at most once.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RegionResult> StepAsync(
        ReadOnlyMemory<byte> step, RegionCommandKind kind, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var batches = kind switch
        {
            RegionCommandKind.Steps => _steps,
            RegionCommandKind.PresenceSteps => _presenceSteps,
            RegionCommandKind.RangeSteps => _rangeSteps,
            RegionCommandKind.MessageSteps => _messageSteps,
            _ => null,
        };
        if (step.Length <= RegionBatches.ItemBytesMax && batches is not null
            && await batches.SendAsync(WriteOperation.Put(default, step), cancellation).ConfigureAwait(false)
                is { } joined)
        {
            return joined;
        }

        var batch = await WriteAsync(TransactionStep.CommandOf(step.Span, kind), cancellation).ConfigureAwait(false);
        return BatchFormat.ResultOfWrite(batch, position: 0)
            ?? throw new UnreachableException("a region executes the first step of each batch");
    }

    /// <inheritdoc cref="RegionBatches.TryDefer"/>
    public bool TryDefer(TransactionStep step) => _steps is not null && _steps.TryDefer(step.Encode());

    /// <summary>Reads a key.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RegionResult> GetAsync(
        ReadOnlyMemory<byte> key, ReadConsistency consistency, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var joined = _gets is not null && consistency != ReadConsistency.Local
            ? await _gets.SendAsync(WriteOperation.Put(key, default), cancellation).ConfigureAwait(false)
            : null;
        return joined ?? await ReadAsync(RegionFormat.Get(key.Span), consistency, cancellation).ConfigureAwait(false);
    }

    /// <summary>Sends a command, which takes effect at most once, however often it must be sent.</summary>
    public async ValueTask<RegionResult> WriteAsync(Memory<byte> command, CancellationToken cancellation)
    {
        if (_unanswered is not null)
        {
            await _unanswered.MakeRoomAsync(cancellation).ConfigureAwait(false);
        }

        var mayStillApply = true;
        try
        {
            var answer = await _sender.SendAsync(command, term: null, cancellation).ConfigureAwait(false);
            mayStillApply = false;
            return Decode(answer);
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.NotApplied)
        {
            mayStillApply = false;
            throw;
        }
        finally
        {
            if (mayStillApply)
            {
                _unanswered?.Add(command);
            }
        }
    }

    /// <summary>Sends an entry of a move, which has the same effect if it arrives several times.</summary>
    public async ValueTask<RegionResult> MoveAsync(ReadOnlyMemory<byte> entry, CancellationToken cancellation) =>
        Decode(await _retries.SendAsync(
            (_channel, Entry: entry),
            RepeatedRequest.Recognized,
            static (request, limit) => request._channel.ProposeAsync(request.Entry, term: null, limit),
            cancellation).ConfigureAwait(false));

    /// <summary>Sends a query.</summary>
    public async ValueTask<RegionResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        Decode(await ReadBytesAsync(query, consistency, cancellation).ConfigureAwait(false));

    /// <summary>Sends a query whose answer is no result, but other bytes.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadBytesAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var read = await _retries.SendAsync(
            (_channel, Query: query, Consistency: consistency),
            consistency == ReadConsistency.Local ? RepeatedRequest.LocalRead : RepeatedRequest.Read,
            static (request, limit) => request._channel.ReadAsync(request.Query, request.Consistency, limit),
            cancellation).ConfigureAwait(false);
        return read.Answer;
    }

    /// <summary>Sends the poll of a watch.</summary>
    public ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation) =>
        (_polls ??= new PollSender(_channel, _retries.RequestTimeout, _retries.Time)).SendAsync(poll, cancellation);

    // Returns null if the write must be sent alone. A batch of writes has one operation for each caller, so several
    // operations travel as a step, which cannot delete a range.
    private RegionBatches? FindBatches(WriteOperation[] writes)
    {
        var bytes = 0L;
        var values = 0;
        foreach (ref readonly var write in writes.AsSpan())
        {
            bytes += write.Key.Length + write.Operand.Length + write.Value.Length;
            values += write.ReturnsPrevious ? 1 : 0;
        }

        if (bytes > RegionBatches.ItemBytesMax || writes.Length > JoinedOperationsMax || values > JoinedValuesMax)
        {
            return null;
        }

        if (writes.Length == 1)
        {
            return _writes;
        }

        return Array.Exists(writes, static write => write.Kind == OperationKind.DeleteRange) ? null : _severalKeys;
    }

    private static WriteOperation ItemOf(WriteOperation[] writes) => writes.Length == 1
        ? writes[0]
        : WriteOperation.Put(
            default, new TransactionStep(TransactionStepKind.Write, id: 0) { Operations = writes }.Encode());

    private static RegionResult Decode(ReadOnlyMemory<byte> bytes) => RegionResult.TryDecode(bytes)
        ?? throw new RaftException(
            RaftErrorCode.SessionEnded,
            RequestOutcome.Unknown,
            "The region has no result that this application can read: the request is too old, or the stores run a "
            + "different version of Sampan.");
}
