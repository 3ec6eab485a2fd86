using Sampan.Base;

namespace Sampan.Streams;

/// <summary>
/// One call in a <see cref="CommandStream"/>. Its properties belong to the stream's lock until it leaves the queue.
/// </summary>
/// <remarks>
/// Exactly one of <see cref="Complete"/> and the cancellation reaches the caller, by one exchange of
/// <c>_isDelivered</c>. The object is used once.
/// </remarks>
internal abstract class StreamCommand(Memory<byte> bytes, ulong? term) : ICompletion
{
    private CancellationTokenRegistration _registration;
    private CommandStream? _stream;
    private int _isDelivered;

    /// <summary>The encoded command. Each attempt writes its position in the session into it.</summary>
    public Memory<byte> Bytes => bytes;

    /// <summary>The only term in which it may be appended; null for any.</summary>
    public ulong? Term => term;

    /// <summary>The context of the caller, if the channel reads it.</summary>
    public ExecutionContext? Context { get; set; }

    /// <summary>The command that was called after this one.</summary>
    public StreamCommand? Next { get; set; }

    /// <summary>The number of calls before this one.</summary>
    public long Ticket { get; set; }

    /// <summary>When it was called.</summary>
    public long BegunAt { get; set; }

    /// <summary>Its number in the session; 0 before its first attempt.</summary>
    public ulong Sequence { get; set; }

    /// <summary>Whether the window of the stream was full when it was called.</summary>
    public bool HadNoRoom { get; set; }

    /// <summary>Whether an attempt with it has not ended.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>Whether an attempt with it has ended with an unknown outcome.</summary>
    public bool MayBeApplied { get; set; }

    /// <summary>Whether its caller has stopped waiting.</summary>
    public bool IsCanceled { get; set; }

    /// <summary>Whether it has a result or a failure. It is not sent again.</summary>
    public bool IsEnded { get; private set; }

    /// <summary>The encoded result.</summary>
    public ReadOnlyMemory<byte> Result { get; private set; }

    /// <summary>Why there is no result.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Keeps the result for <see cref="Complete"/>.</summary>
    public void End(ReadOnlyMemory<byte> result)
    {
        Invariant.Holds(!IsEnded);
        IsEnded = true;
        Result = result;
    }

    /// <summary>Keeps a failure for <see cref="Complete"/>.</summary>
    public void End(Exception failure)
    {
        Invariant.Holds(!IsEnded);
        IsEnded = true;
        Failure = failure;
    }

    /// <summary>Caller, before the command joins its stream: a cancellation ends the wait.</summary>
    public void ObserveCancellation(CommandStream stream, CancellationToken cancellation)
    {
        _stream = stream;
        _registration = cancellation.UnsafeRegister(
            static (state, token) => (state as StreamCommand)?.Cancel(token), this);
    }

    /// <inheritdoc/>
    public void Complete()
    {
        if (_stream is null || Interlocked.Exchange(ref _isDelivered, 1) == 0)
        {
            _registration.Unregister();
            Deliver(Failure);
        }
    }

    /// <summary>Continues the caller, with <see cref="Result"/> unless there is a failure.</summary>
    protected abstract void Deliver(Exception? failure);

    private void Cancel(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _isDelivered, 1) == 0)
        {
            // The caller's next read must find the mark.
            _stream?.MarkCanceled(this);
            Deliver(new OperationCanceledException(token));
        }
    }
}
