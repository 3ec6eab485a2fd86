using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Sampan.Operations.Documents;

/// <summary>
/// Writes the values of a document as they were imported: in the same order, with the same sections and arrays, and
/// with numbers and Booleans. A shape is the imported JSON with 0 for each string and 1 for each other value. Whatever
/// the shape is, reading the written text gives exactly the values again.
/// </summary>
internal static class DocumentShape
{
    private const int DepthMax = 32;

    private static readonly JsonDocumentOptions _asTyped = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
    };

    // People edit the text, so letters are not escaped.
    private static readonly JsonWriterOptions _compact = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Returns the shape of a JSON text.</summary>
    public static string Of(string text)
    {
        using var document = JsonDocument.Parse(text, _asTyped);
        return TextOf(_compact, writer => WriteShape(writer, document.RootElement));
    }

    /// <summary>Writes values in a shape. Without a shape, each value has its full name.</summary>
    public static string Write(IReadOnlyDictionary<string, string?> values, string? shape)
    {
        var root = new Section();
        var places = new Dictionary<string, Section>(StringComparer.OrdinalIgnoreCase);
        if (TryRead(shape) is { } read)
        {
            root.Declare(read, path: null, places);
        }

        var isNested = root.Children.Values.Any(child => child.IsContainer);
        foreach (var (name, value) in values)
        {
            var place = places.GetValueOrDefault(name) is { IsContainer: false } known ? known : null;
            place ??= root.Add(name, isNested ? DepthMax : 0);
            if (place is null)
            {
                // JSON cannot give one name both a value and members.
                return Write(values, shape: null);
            }

            place.Set(value);
        }

        return TextOf(_compact with { Indented = true }, root.WriteObject);
    }

    // Any client can write a release, so a wrong shape counts as none.
    private static JsonElement? TryRead(string? shape)
    {
        try
        {
            return JsonElement.Parse(shape ?? "{}") is { ValueKind: JsonValueKind.Object } read ? read : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string TextOf(JsonWriterOptions options, Action<Utf8JsonWriter> write)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, options))
        {
            write(writer);
        }

        return Encoding.UTF8.GetString(stream.ToArray());
    }

    private static void WriteShape(Utf8JsonWriter writer, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (var member in value.EnumerateObject())
                {
                    writer.WritePropertyName(member.Name);
                    WriteShape(writer, member.Value);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                {
                    WriteShape(writer, item);
                }

                writer.WriteEndArray();
                break;
            default:
                writer.WriteNumberValue(value.ValueKind == JsonValueKind.String ? 0 : 1);
                break;
        }
    }

    /// <summary>An object, an array or a value of the text.</summary>
    private sealed class Section
    {
        private bool _isArray;
        private bool _isObject;
        private bool _isLiteral;
        private bool _hasValue;
        private string? _value;

        public OrderedDictionary<string, Section> Children { get; } = new(StringComparer.OrdinalIgnoreCase);

        public bool IsContainer { get; private set; }

        private bool IsUsed => _hasValue || Children.Values.Any(child => child.IsUsed);

        public void Declare(JsonElement shape, string? path, Dictionary<string, Section> places)
        {
            _isArray = shape.ValueKind == JsonValueKind.Array;
            _isObject = shape.ValueKind == JsonValueKind.Object;
            _isLiteral = shape.ValueKind == JsonValueKind.Number && shape.GetRawText() is "1";
            IEnumerable<(string Name, JsonElement Value)> members = shape.ValueKind switch
            {
                JsonValueKind.Object => shape.EnumerateObject().Select(member => (member.Name, member.Value)),
                JsonValueKind.Array => shape.EnumerateArray().Select((item, index) => (NameOf(index), item)),
                _ => [],
            };
            foreach (var (name, value) in members)
            {
                IsContainer = true;
                var fullName = path is null ? name : $"{path}:{name}";
                Children.TryAdd(name, new Section());
                Children[name].Declare(value, fullName, places);
                places.TryAdd(fullName, Children[name]);
            }
        }

        // Finds a place for a value that the shape lacks; null if its name is that of a section.
        public Section? Add(string name, int depth)
        {
            if (depth > 0 && name.Split(':', 2) is [var first, var rest])
            {
                Children.TryAdd(first, new Section { IsContainer = true });
                if (Children[first].IsContainer)
                {
                    return Children[first].Add(rest, depth - 1);
                }
            }

            Children.TryAdd(name, new Section());
            return Children[name].IsContainer ? null : Children[name];
        }

        public void Set(string? value)
        {
            _hasValue = true;
            _value = value;
        }

        public void WriteObject(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            foreach (var (name, child) in Children.Where(child => child.Value.IsUsed))
            {
                writer.WritePropertyName(name);
                child.Write(writer);
            }

            writer.WriteEndObject();
        }

        private static string NameOf(int index) => index.ToString(CultureInfo.InvariantCulture);

        // .NET reads true as True, and a number as its text.
        private static bool IsNumber(string text)
        {
            try
            {
                return JsonElement.Parse(text) is { ValueKind: JsonValueKind.Number } number
                    && number.GetRawText().Length == text.Length;
            }
            catch (JsonException)
            {
                return false;
            }
        }

        private void Write(Utf8JsonWriter writer)
        {
            if (IsContainer)
            {
                WriteContainer(writer);
            }
            else if (_isArray && _value is "")
            {
                // .NET reads an empty array as an empty string.
                writer.WriteStartArray();
                writer.WriteEndArray();
            }
            else if (_isObject && _value is null)
            {
                // .NET reads an empty object as null.
                writer.WriteStartObject();
                writer.WriteEndObject();
            }
            else if (_isLiteral && _value is "True" or "False")
            {
                writer.WriteBooleanValue(_value is "True");
            }
            else if (_isLiteral && _value is not null && IsNumber(_value))
            {
                JsonElement.Parse(_value).WriteTo(writer);
            }
            else
            {
                writer.WriteStringValue(_value);
            }
        }

        // An array with a gap becomes an object, because its later items must keep their numbers.
        private void WriteContainer(Utf8JsonWriter writer)
        {
            var count = Children.Values.Count(child => child.IsUsed);
            var items = Enumerable.Range(0, count).Select(index => Children.GetValueOrDefault(NameOf(index)))
                .OfType<Section>().Where(item => item.IsUsed).ToList();
            if (!_isArray || items.Count < count)
            {
                WriteObject(writer);
                return;
            }

            writer.WriteStartArray();
            items.ForEach(item => item.Write(writer));
            writer.WriteEndArray();
        }
    }
}
