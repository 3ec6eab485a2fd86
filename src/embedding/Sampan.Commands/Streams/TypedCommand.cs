using System.Text.Json;
using System.Threading.Tasks.Sources;
using Sampan.Json;

namespace Sampan.Streams;

/// <summary>A call whose caller awaits a typed result. The caller's thread decodes it.</summary>
internal sealed class TypedCommand<TResult>(Memory<byte> bytes, ulong? term, JsonSerializerOptions json)
    : StreamCommand(bytes, term), IValueTaskSource<TResult>
{
    private ManualResetValueTaskSourceCore<bool> _core;
    private TResult? _value;

    /// <inheritdoc/>
    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    /// <inheritdoc/>
    public void OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    /// <inheritdoc/>
    public TResult GetResult(short token)
    {
        _core.GetResult(token);

        // It is null only if the command returned null.
        return _value!;
    }

    /// <inheritdoc/>
    protected override void Deliver(Exception? failure)
    {
        if ((failure ?? TryDecode()) is { } thrown)
        {
            _core.SetException(thrown);
        }
        else
        {
            _core.SetResult(true);
        }
    }

    private Exception? TryDecode()
    {
        try
        {
            _value = ResultReader.Decode<TResult>(Result, json);
            return null;
        }
        catch (Exception thrown) when (UserCode.MayThrow(thrown))
        {
            return thrown;
        }
    }
}
