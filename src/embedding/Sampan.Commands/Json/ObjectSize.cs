using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Computes the memory that values of one type need in a 64-bit process, from their JSON.</summary>
internal readonly struct ObjectSize
{
    private const int ReferenceBytes = 8;
    private const int HeaderBytes = 16;
    private const int TextBytes = 24;
    private const int CollectionBytes = 56;
    private const int SlotBytes = 12;
    private const int NodeBytes = 40;

    // The field that holds a value, the object of a value, and a collection's own cost for each of its elements.
    private readonly int _fieldBytes;
    private readonly int _objectBytes;
    private readonly int _entryBytes;

    // The memory for each byte of a JSON string, and for each byte of a key.
    private readonly double _textFactor;
    private readonly int _keyFactor;

    /// <summary>The sizes for a type; null if a converter decides its form.</summary>
    public ObjectSize(JsonTypeInfo? info)
    {
        var type = info?.Type ?? typeof(object);
        _fieldBytes = FieldBytesOf(info);
        _objectBytes = type.IsValueType ? 0 : ObjectBytesOf(info);
        _entryBytes = EntryBytesOf(info);
        _textFactor = TextFactorOf(type);
        _keyFactor = info?.KeyType == typeof(string) ? sizeof(char) : 0;
    }

    /// <summary>Returns the size of a value without its parts, from its first token and the length of that.</summary>
    public long OfValue(JsonTokenType token, long lengthBytes) => token switch
    {
        JsonTokenType.Null => _fieldBytes,
        JsonTokenType.String when lengthBytes == 0 => _fieldBytes,
        JsonTokenType.String => _fieldBytes + _objectBytes + (long)(_textFactor * lengthBytes),
        _ => _fieldBytes + _objectBytes,
    };

    /// <summary>Returns what a collection needs for an element and its key, but not for its value.</summary>
    public long OfEntry(long keyBytes) => _entryBytes + (_keyFactor * keyBytes);

    private static int FieldBytesOf(JsonTypeInfo? info) => Type.GetTypeCode(info?.Type) switch
    {
        TypeCode.Boolean or TypeCode.Byte or TypeCode.SByte => 1,
        TypeCode.Char or TypeCode.Int16 or TypeCode.UInt16 => 2,
        TypeCode.Int32 or TypeCode.UInt32 or TypeCode.Single => 4,
        TypeCode.Decimal => 16,
        _ when info?.Type == typeof(Guid) || info?.Type == typeof(DateTimeOffset) => 16,
        _ when info is { Kind: JsonTypeInfoKind.Object, Type.IsValueType: true } => 0,
        _ => ReferenceBytes,
    };

    private static int ObjectBytesOf(JsonTypeInfo? info) => info?.Kind switch
    {
        JsonTypeInfoKind.Object => HeaderBytes,
        JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary when !info.Type.IsArray => CollectionBytes,
        _ => TextBytes,
    };

    private static int EntryBytesOf(JsonTypeInfo? info)
    {
        var name = info?.Type.Name ?? string.Empty;
        var hasNodes = name is "SortedDictionary`2" or "SortedSet`1" or "LinkedList`1" or "ConcurrentDictionary`2"
            || (info?.Type.Namespace is "System.Collections.Immutable" && name is not "ImmutableArray`1");
        var hasSlots = info?.Kind == JsonTypeInfoKind.Dictionary || name is "HashSet`1";
        var keyBytes = info?.KeyType switch
        {
            null => 0,
            var key when key == typeof(string) => ReferenceBytes + TextBytes,
            _ => ReferenceBytes,
        };
        return keyBytes + (hasNodes, hasSlots) switch
        {
            (true, _) => NodeBytes,
            (false, true) => SlotBytes,
            _ => 0,
        };
    }

    // Bytes are stored as Base64.
    private static double TextFactorOf(Type type) => type switch
    {
        _ when type == typeof(string) => sizeof(char),
        _ when type == typeof(byte[]) || type == typeof(ReadOnlyMemory<byte>) || type == typeof(Memory<byte>) => 0.75,
        _ => type.IsValueType ? 0 : 1,
    };
}
