using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Steps;

/// <summary>
/// Writes the input of sagas as JSON, and finds values that would be lost on the way to a step. The serializer drops
/// them silently, so an undo would refund 0. Any thread.
/// </summary>
internal sealed class SagaInput<T>
{
    private readonly JsonTypeInfo<T> _json;
    private readonly bool _isRead;
    private readonly string _name;

    /// <summary>Checks the type.</summary>
    /// <param name="saga">The name of the saga.</param>
    /// <param name="json">How the program writes the type.</param>
    /// <param name="isRead">Whether steps in code read the JSON. Otherwise only services do, with their types.</param>
    /// <exception cref="InvalidOperationException">The JSON would omit a field.</exception>
    public SagaInput(string saga, JsonTypeInfo<T> json, bool isRead)
        : this(json, isRead, "input") => RequireNoFields($"The input of the saga \"{saga}\"", json);

    private SagaInput(JsonTypeInfo<T> json, bool isRead, string name) => (_json, _isRead, _name) = (json, isRead, name);

    /// <summary>How the application writes the type.</summary>
    public JsonTypeInfo<T> Type => _json;

    /// <summary>Applies the same rules to the result of a step.</summary>
    public static SagaInput<T> ForResult(string step, JsonTypeInfo<T> json) =>
        new(json, isRead: true, $"result {step}");

    /// <summary>Throws an error that begins with the subject, if the JSON would omit a field.</summary>
    public static void RequireNoFields(string subject, JsonTypeInfo<T> json)
    {
        if (FindOmittedField(json, seen: []) is { } field)
        {
            throw new InvalidOperationException(
                $"{subject} has the field {field.DeclaringType?.Name}.{field.Name}, which JSON "
                + "omits. Use a record with properties instead of a tuple or fields, or mark the field with "
                + "[JsonInclude] or [JsonIgnore].");
        }
    }

    /// <summary>Returns the JSON of a new saga.</summary>
    /// <exception cref="ArgumentException">Steps in code would not get all values.</exception>
    public JsonElement Write(T input)
    {
        ArgumentNullException.ThrowIfNull(input);
        var written = JsonSerializer.SerializeToElement(input, _json);
        return _isRead && FindLoss(written) is { } loss
            ? throw new ArgumentException(
                $"Steps get the input from its JSON, but {loss}. Each property needs a public setter or a parameter "
                + "of the constructor.",
                nameof(input))
            : written;
    }

    /// <summary>Reads an input and writes it again. Returns what was lost; null if nothing was.</summary>
    public string? FindLoss(JsonElement stored) => Reread(stored).Loss;

    /// <summary>Returns an input as this version would write it, or unchanged if that would lose a value.</summary>
    public JsonElement Rewrite(JsonElement stored) => Reread(stored) is (var again, null) ? again : stored;

    private static bool IsEmpty(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.GetPropertyCount() == 0,
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.String => value.ValueEquals(string.Empty),
        JsonValueKind.Number => value.TryGetDouble(out var number) && number == 0,
        _ => value.ValueKind != JsonValueKind.True,
    };

    // Programs usually read names in any case, so a new naming policy loses nothing.
    private static JsonElement MemberOf(JsonElement value, string name) => value.TryGetProperty(name, out var member)
        ? member
        : value.EnumerateObject().Where(one => string.Equals(one.Name, name, StringComparison.OrdinalIgnoreCase))
            .Select(one => one.Value).FirstOrDefault();

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A field that was trimmed has no value.")]
    private static FieldInfo? FindOmittedField(JsonTypeInfo type, HashSet<Type> seen)
    {
        var fields = type.Kind == JsonTypeInfoKind.Object && !type.Options.IncludeFields
            ? type.Type.GetFields(BindingFlags.Public | BindingFlags.Instance)
            : [];
        var members = type.Properties.Where(member => member is { Get: not null, CustomConverter: null });
        return fields.FirstOrDefault(field => !field.IsDefined(typeof(JsonIgnoreAttribute))
                && !type.Properties.Any(member => field.Equals(member.AttributeProvider)))
            ?? members.Select(member => member.PropertyType).Append(type.ElementType).OfType<Type>()
                .Select(inner => Nullable.GetUnderlyingType(inner) ?? inner).Where(seen.Add)
                .Select(inner => type.Options.TryGetTypeInfo(inner, out var info) ? FindOmittedField(info, seen) : null)
                .FirstOrDefault(field => field is not null);
    }

    [SuppressMessage("Design", "CA1031", Justification = "Constructors and properties of the program can throw.")]
    private (JsonElement Again, string? Loss) Reread(JsonElement stored)
    {
        JsonElement again;
        try
        {
            again = stored.Deserialize(_json) is { } value ? JsonSerializer.SerializeToElement(value, _json) : stored;
        }
        catch (Exception exception)
        {
            return (stored, _isRead ? $"{typeof(T).Name} cannot read the {_name} ({exception.Message})" : null);
        }

        return FindLostPath(stored, again) is { } path
            ? (again, $"{typeof(T).Name} does not read the value of {_name}{path}")
            : (again, null);
    }

    // Other changes of a value are no loss: a computed property can depend on the time.
    private string? FindLostPath(JsonElement stored, JsonElement again)
    {
        if (IsEmpty(stored))
        {
            return null;
        }

        var inner = (stored.ValueKind, again.ValueKind) switch
        {
            (JsonValueKind.Object, JsonValueKind.Object) => stored.EnumerateObject().Select(member =>
                FindLostPath(member.Value, MemberOf(again, member.Name)) is { } path ? $".{member.Name}{path}" : null),
            (JsonValueKind.Array, JsonValueKind.Array) => stored.EnumerateArray().Zip(again.EnumerateArray())
                .Select((pair, i) => FindLostPath(pair.First, pair.Second) is { } path ? $"[{i}]{path}" : null),
            _ => [],
        };
        return inner.FirstOrDefault(path => path is not null)
            ?? (again.ValueKind == JsonValueKind.Undefined || (_isRead && IsEmpty(again)) ? string.Empty : null);
    }
}
