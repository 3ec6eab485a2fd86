using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Sampan.Grpc.Json;

/// <summary>
/// Converts JSON to an encoded message, by the rules of grpc-gateway: unknown fields are ignored, numbers can be
/// strings, enums can be numbers, and base64 can be that of URLs, with or without padding.
/// </summary>
/// <remarks>
/// It does not use the parser of Google.Protobuf, which needs the whole text as a string and a message object, refuses
/// base64 of URLs, and does not say which field is wrong.
/// </remarks>
internal ref struct JsonDecoder
{
    // A transaction can be nested 49 times, and each time needs four levels in JSON. Other messages need fewer.
    private const int DepthMax = 256;

    private readonly MessageBuffer _message;
    private Utf8JsonReader _reader;

    private JsonDecoder(in ReadOnlySequence<byte> json, MessageBuffer message)
    {
        _reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = DepthMax });
        _message = message;
    }

    /// <summary>
    /// Converts the first value of a text. As in grpc-gateway, the rest is ignored, and an empty text or
    /// <c>null</c> is an empty message.
    /// </summary>
    /// <exception cref="GrpcException">The text is not JSON, or has a wrong value for a field.</exception>
    public static ReadOnlyMemory<byte> Decode(JsonMessage type, in ReadOnlySequence<byte> json, int bytesMax)
    {
        var start = new SequenceReader<byte>(json);
        start.IsNext(Encoding.UTF8.Preamble, advancePast: true);
        start.AdvancePastAny(" \t\r\n"u8);
        var text = start.UnreadSequence;
        var message = new MessageBuffer(bytesMax);
        if (text.IsEmpty)
        {
            return default;
        }

        var decoder = new JsonDecoder(text, message);
        try
        {
            decoder._reader.Read();
            if (decoder._reader.TokenType != JsonTokenType.Null)
            {
                decoder.ReadMessage(type, "the request");
            }
        }
        catch (JsonException exception)
        {
            throw Wrong(text.PositionOf((byte)0) is null
                ? $"the request is not valid JSON: {exception.Message}"
                : "the request has NUL characters, like binary data or UTF-16; JSON must be in UTF-8");
        }

        return message.Written;
    }

    private static GrpcException Wrong(string text) => new(GrpcStatusCode.InvalidArgument, $"sampan: {text}");

    private void ReadMessage(JsonMessage type, string name)
    {
        if (_reader.TokenType != JsonTokenType.StartObject)
        {
            throw Wrong($"{name} must be a JSON object, like {{...}}");
        }

        var seen = 0UL;
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndObject)
        {
            var field = type.Find(ref _reader);
            _reader.Read();
            if (field is null)
            {
                _reader.Skip();
            }
            else if (_reader.TokenType != JsonTokenType.Null)
            {
                if ((seen & field.Bit) != 0)
                {
                    throw Wrong(field.Oneof is null
                        ? $"{field.Name} occurs twice"
                        : $"only one of {string.Join(", ", field.Oneof.Fields.Select(one => one.Name))} is allowed");
                }

                seen |= field.Bit;
                ReadField(field);
            }
        }
    }

    private void ReadField(JsonField field)
    {
        if (!field.IsRepeated)
        {
            ReadValue(field, isDefaultKept: field.HasPresence);
            return;
        }

        if (_reader.TokenType != JsonTokenType.StartArray)
        {
            throw Wrong($"{field.Name} must be a list, like [...]");
        }

        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
        {
            ReadValue(field, isDefaultKept: true);
        }
    }

    private void ReadValue(JsonField field, bool isDefaultKept)
    {
        if (!field.IsDelimited)
        {
            var number = ReadNumber(field);
            if (number != 0 || isDefaultKept)
            {
                _message.WriteNumber(field.Number, number);
            }

            return;
        }

        var begin = _message.Length;
        var value = _message.BeginDelimited(field.Number);
        if (field.Message is not null)
        {
            ReadMessage(field.Message, field.Name);
        }
        else
        {
            ReadText(field);
        }

        if (_message.Length > value || isDefaultKept)
        {
            _message.EndDelimited(value);
        }
        else
        {
            _message.ReturnTo(begin);
        }
    }

    private readonly void ReadText(JsonField field)
    {
        if (_reader.TokenType != JsonTokenType.String)
        {
            throw Wrong(field.Type == FieldType.Bytes
                ? $"{field.Name} must be a string with base64"
                : $"{field.Name} must be a string");
        }

        var bytesMax = _reader.HasValueSequence ? checked((int)_reader.ValueSequence.Length) : _reader.ValueSpan.Length;
        var text = _message.GetSpan(bytesMax + JsonBase64.PaddingMax);
        try
        {
            var length = _reader.CopyString(text);
            _message.Advance(field.Type != FieldType.Bytes ? length
                : JsonBase64.TryDecode(text, length, out var decoded) ? decoded
                : throw Wrong($"{field.Name} is not base64, in which JSON has keys and values: foo is \"Zm9v\""));
        }
        catch (InvalidOperationException)
        {
            throw Wrong($"{field.Name} is not valid Unicode");
        }
    }

    private readonly ulong ReadNumber(JsonField field) => field.Type switch
    {
        FieldType.Bool => _reader.TokenType switch
        {
            JsonTokenType.True => 1,
            JsonTokenType.False => 0,
            _ => throw Wrong($"{field.Name} must be true or false, without quotes"),
        },
        FieldType.Enum => ReadEnum(field),
        _ => ReadInteger(field),
    };

    private readonly ulong ReadEnum(JsonField field)
    {
        if (_reader.TokenType == JsonTokenType.Number && _reader.TryGetInt32(out var number))
        {
            return (ulong)number;
        }

        return _reader.TokenType == JsonTokenType.String && field.Numbers.TryGetValue(TextOf(), out var named)
            ? (ulong)named
            : throw Wrong($"{field.Name} must be one of {string.Join(", ", field.Numbers.OrderBy(one => one.Value)
                .Select(one => one.Key))}");
    }

    // A number without quotes can be written as 1.0 or 1e3.
    private readonly ulong ReadInteger(JsonField field)
    {
        const NumberStyles Styles = NumberStyles.AllowLeadingWhite | NumberStyles.AllowTrailingWhite
            | NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        var (least, most) = field.Type switch
        {
            FieldType.Int32 => ((decimal)int.MinValue, (decimal)int.MaxValue),
            FieldType.UInt32 => (0, uint.MaxValue),
            FieldType.UInt64 => (0, ulong.MaxValue),
            _ => (long.MinValue, long.MaxValue),
        };
        return _reader.TokenType is JsonTokenType.Number or JsonTokenType.String
            && decimal.TryParse(TextOf(), Styles, CultureInfo.InvariantCulture, out var number)
            && number == decimal.Truncate(number) && number >= least && number <= most
            ? number < 0 ? (ulong)(long)number : (ulong)number
            : throw Wrong($"{field.Name} must be a whole number from {least} to {most}");
    }

    private readonly string TextOf()
    {
        try
        {
            return _reader.TokenType == JsonTokenType.String
                ? _reader.GetString() ?? string.Empty
                : Encoding.ASCII.GetString(_reader.HasValueSequence
                    ? _reader.ValueSequence.ToArray()
                    : _reader.ValueSpan);
        }
        catch (InvalidOperationException)
        {
            return string.Empty;
        }
    }
}
