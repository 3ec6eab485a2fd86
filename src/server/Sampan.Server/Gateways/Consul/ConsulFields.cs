using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Sampan.Server.Gateways.Consul;

/// <summary>
/// Reads the fields of a JSON object. As in Consul, the case of their names and underscores do not matter. Fields that
/// are not read are refused at the end, unless they are empty: clients send all fields that they know.
/// </summary>
internal sealed class ConsulFields
{
    // By their names without underscores.
    private readonly Dictionary<string, JsonProperty> _fields = new(StringComparer.OrdinalIgnoreCase);

    private ConsulFields(string path, JsonElement element)
    {
        Path = path;
        foreach (var field in element.EnumerateObject())
        {
            _fields[field.Name.Replace("_", string.Empty, StringComparison.Ordinal)] = field;
        }
    }

    /// <summary>Where the object is in the body, as in <c>Check.</c>; empty for the whole body.</summary>
    public string Path { get; }

    /// <summary>
    /// Reads an object. An empty text and null, which the .NET client sends, are objects without fields.
    /// </summary>
    public static ConsulFields Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json.IsEmpty ? "{}"u8.ToArray() : json);
            return document.RootElement.ValueKind switch
            {
                JsonValueKind.Object => new ConsulFields(string.Empty, document.RootElement.Clone()),
                JsonValueKind.Null => Parse(default),
                _ => throw ConsulRequest.Wrong("The body of the request must be a JSON object."),
            };
        }
        catch (JsonException exception)
        {
            throw ConsulRequest.Wrong($"The body of the request is not JSON: {exception.Message}");
        }
    }

    /// <summary>Takes a text; null if it is missing.</summary>
    public string? Text(string name) => Take(name) is not { } value ? null
        : value.ValueKind == JsonValueKind.String ? value.GetString()
        : throw Wrong(name, value, "a string");

    /// <summary>Takes a number from 1 to a maximum; null if it is missing.</summary>
    public int? Number(string name, int max) => Take(name) is not { } value ? null
        : value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) && number > 0 && number <= max
            ? number
            : throw Wrong(name, value, $"a number from 1 to {max}");

    /// <summary>Takes a duration, as text or in nanoseconds; null if it is missing.</summary>
    public TimeSpan? Duration(string name) => Take(name) is not { } value ? null
        : value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var nanoseconds) && nanoseconds > 0
            ? TimeSpan.FromMicroseconds(nanoseconds / 1000.0)
        : value.ValueKind == JsonValueKind.String && ConsulRequest.ParseDuration($"{value.GetString()}") is { } time
            ? time
        : throw Wrong(name, value, ConsulRequest.DurationRule);

    /// <summary>
    /// Takes a duration as <see cref="Duration"/> does, except that a number below 1,000 has seconds: clients mean
    /// them.
    /// </summary>
    public TimeSpan? DurationOrSeconds(string name)
    {
        if (_fields.TryGetValue(name, out var field) && field.Value.ValueKind == JsonValueKind.Number
            && field.Value.TryGetDouble(out var seconds) && seconds is >= 0 and < 1_000)
        {
            _fields.Remove(name);
            return TimeSpan.FromSeconds(seconds);
        }

        return Duration(name);
    }

    /// <summary>Takes texts; none if the field is missing.</summary>
    public IReadOnlyList<string> Texts(string name) => Take(name) is not { } value ? []
        : value.ValueKind == JsonValueKind.Array && value.EnumerateArray().All(IsText)
            ? [.. value.EnumerateArray().Select(text => $"{text.GetString()}")]
            : throw Wrong(name, value, "an array of strings");

    /// <summary>Takes texts by their names; none if the field is missing.</summary>
    public SortedDictionary<string, string> Map(string name)
    {
        var map = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (Take(name) is { } value)
        {
            if (value.ValueKind != JsonValueKind.Object || !value.EnumerateObject().All(field => IsText(field.Value)))
            {
                throw Wrong(name, value, "an object with strings");
            }

            foreach (var field in value.EnumerateObject())
            {
                map[field.Name] = $"{field.Value.GetString()}";
            }
        }

        return map;
    }

    /// <summary>
    /// Takes the headers of an HTTP request, which are arrays of strings by their names. Returns a line for each value.
    /// </summary>
    public string Headers(string name)
    {
        if (Take(name) is not { } value)
        {
            return string.Empty;
        }

        var lines = value.ValueKind != JsonValueKind.Object ? [] : value.EnumerateObject()
            .SelectMany(header => header.Value.ValueKind == JsonValueKind.Array
                ? header.Value.EnumerateArray().Select(text => $"{header.Name}: {text}")
                : [string.Empty])
            .ToList();
        return lines.Count > 0 && lines.TrueForAll(line => line.IndexOf(':', StringComparison.Ordinal) > 0
            && !line.Any(char.IsControl))
            ? string.Join('\n', lines)
            : throw Wrong(name, value, "an object with arrays of strings");
    }

    /// <summary>Takes the objects of an array; none if the field is missing.</summary>
    public IReadOnlyList<ConsulFields> Objects(string name) => Take(name) is not { } value ? []
        : value.ValueKind == JsonValueKind.Array
            && value.EnumerateArray().All(item => item.ValueKind == JsonValueKind.Object)
            ? [.. value.EnumerateArray().Select((item, index) => new ConsulFields($"{Path}{name}[{index}].", item))]
            : throw Wrong(name, value, "an array of objects");

    /// <summary>Takes an object; null if it is missing.</summary>
    public ConsulFields? Object(string name) => Take(name) is not { } value ? null
        : value.ValueKind == JsonValueKind.Object ? new ConsulFields($"{Path}{name}.", value)
        : throw Wrong(name, value, "an object");

    /// <summary>Takes the objects that an object contains, with their names; none if it is missing.</summary>
    public IReadOnlyList<(string Name, ConsulFields Fields)> Members(string name) => Take(name) is not { } value ? []
        : value.ValueKind == JsonValueKind.Object
            && value.EnumerateObject().All(member => member.Value.ValueKind == JsonValueKind.Object)
            ? [.. value.EnumerateObject().Select(
                member => (member.Name, new ConsulFields($"{Path}{name}.{member.Name}.", member.Value)))]
            : throw Wrong(name, value, "an object with objects");

    /// <summary>Takes a condition; false if it is missing.</summary>
    public bool Flag(string name) => Take(name) is { } value
        && (value.ValueKind == JsonValueKind.True ? true : throw Wrong(name, value, "true or false"));

    /// <summary>Takes a field that has no effect here.</summary>
    public void Skip(string name) => _fields.Remove(name);

    /// <summary>Refuses the fields that were not taken, and says what to do instead.</summary>
    public void End(string instead)
    {
        if (_fields.Values.Where(field => !IsEmpty(field.Value)).Select(field => field.Name)
            .Order(StringComparer.Ordinal).FirstOrDefault() is { } name)
        {
            throw ConsulRequest.Wrong($"{Path}{name} is not supported. {instead}");
        }
    }

    /// <summary>Creates the exception for a missing field.</summary>
    public ConsulException Missing(string name, string rule) =>
        ConsulRequest.Wrong($"{Path}{name} is missing; it must be {rule}.");

    /// <summary>Creates the exception for a wrong text.</summary>
    public ConsulException Wrong(string name, string value, string rule) =>
        ConsulRequest.Wrong($"{Path}{name} is '{value}'; it must be {rule}.");

    private ConsulException Wrong(string name, JsonElement value, string rule) =>
        Wrong(name, value.ValueKind == JsonValueKind.String ? $"{value.GetString()}" : value.GetRawText(), rule);

    private JsonElement? Take(string name) =>
        _fields.Remove(name, out var field) && !IsEmpty(field.Value) ? field.Value : null;

    private static bool IsText(JsonElement value) => value.ValueKind == JsonValueKind.String;

    private static bool IsEmpty(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.False => true,
        JsonValueKind.String => value.GetString() is "",
        JsonValueKind.Number => value.TryGetInt64(out var number) && number == 0,
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Object => value.EnumerateObject().All(field => IsEmpty(field.Value)),
        _ => false,
    };
}
