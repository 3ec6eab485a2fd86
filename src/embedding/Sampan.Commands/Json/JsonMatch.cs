using System.Buffers;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Compares the JSON of a state with stored bytes while it is written, so it needs no second image.</summary>
internal sealed class JsonMatch(ReadOnlySequence<byte> stored) : IBufferWriter<byte>
{
    private byte[] _buffer = new byte[16 * 1024];
    private ReadOnlySequence<byte> _rest = stored;
    private bool _differs;

    /// <summary>Whether a state has exactly this JSON. False if it cannot be written.</summary>
    public static bool IsExact<TState>(TState state, JsonTypeInfo<TState> type, ReadOnlySequence<byte> stored)
    {
        var match = new JsonMatch(stored);
        return UserCode.Try(() => JsonImage.Write(match, state, type)) is null
            && !match._differs && match._rest.IsEmpty;
    }

    /// <inheritdoc/>
    public void Advance(int count)
    {
        var reader = new SequenceReader<byte>(_rest);
        _differs |= !reader.IsNext(_buffer.AsSpan(0, count), advancePast: true);
        _rest = reader.UnreadSequence;
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_differs)
        {
            throw new OperationCanceledException();
        }

        if (_buffer.Length < sizeHint)
        {
            _buffer = new byte[sizeHint];
        }

        return _buffer;
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
