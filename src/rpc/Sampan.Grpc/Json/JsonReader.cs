using System.Buffers;
using System.IO.Pipelines;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc.Json;

/// <summary>Reads the JSON objects of a body, which follow each other with or without white space.</summary>
internal sealed class JsonReader : BodyMessageReader
{
    private readonly JsonMessage _type;
    private readonly GrpcServerOptions _options;

    // Where the search for the end of the next object continues, so that an object that arrives in many small parts
    // costs no more than another one.
    private long _seen;
    private int _depth;
    private bool _isInText;
    private bool _isEscaped;

    public JsonReader(PipeReader body, JsonMessage type, GrpcServerOptions options)
        : base(body)
    {
        _type = type;
        _options = options;
    }

    /// <inheritdoc/>
    private protected override bool TryTake(ref ReadOnlySequence<byte> buffer, out ReadOnlySequence<byte> message)
    {
        message = default;
        if (!TryFindEnd(buffer, out var end))
        {
            JsonCall.CheckLength(buffer.Length, _options);
            return false;
        }

        message = new ReadOnlySequence<byte>(
            JsonDecoder.Decode(_type, buffer.Slice(0, end), _options.ReceiveBytesMax));
        buffer = buffer.Slice(end);
        _seen = 0;
        return true;
    }

    // Whatever follows the last object is ignored if it is not the start of another one.
    /// <inheritdoc/>
    private protected override bool IsEnd(in ReadOnlySequence<byte> rest) => _depth == 0;

    // An object ends with the brace that closes its first one. Braces in strings do not count.
    private bool TryFindEnd(in ReadOnlySequence<byte> buffer, out long end)
    {
        end = _seen;
        foreach (var segment in buffer.Slice(_seen))
        {
            foreach (var one in segment.Span)
            {
                end++;
                if (IsLast(one))
                {
                    return true;
                }
            }
        }

        _seen = end;
        return false;
    }

    private bool IsLast(byte one)
    {
        if (_isInText)
        {
            _isInText = _isEscaped || one != '"';
            _isEscaped = !_isEscaped && one == '\\';
            return false;
        }

        switch ((char)one)
        {
            case '"':
                _isInText = true;
                return false;
            case '{' or '[':
                _depth++;
                return false;
            case '}' or ']':
                _depth--;
                return _depth <= 0;
            default:
                return false;
        }
    }
}
