using Sampan.Json;

namespace Sampan.Streams;

/// <summary>A call whose caller awaits a typed result. The thread that continues the caller decodes it.</summary>
internal sealed class TypedCommand<TResult>(Memory<byte> bytes, ulong? term, ValueWriter values)
    : StreamCommand(bytes, term)
{
    // Applications also block on the result, or await it twice. Only a task allows that.
    private readonly TaskCompletionSource<TResult> _outcome = new();

    /// <summary>What the caller awaits.</summary>
    public Task<TResult> Outcome => _outcome.Task;

    /// <inheritdoc/>
    protected override void Deliver(Exception? failure)
    {
        if (failure is OperationCanceledException canceled)
        {
            _outcome.SetCanceled(canceled.CancellationToken);
            return;
        }

        if (failure is not null)
        {
            _outcome.SetException(failure);
            return;
        }

        TResult value;
        try
        {
            value = ResultReader.Decode<TResult>(Result, values);
        }
        catch (Exception thrown) when (UserCode.MayThrow(thrown))
        {
            _outcome.SetException(thrown);
            return;
        }

        _outcome.SetResult(value);
    }
}
