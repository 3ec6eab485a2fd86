using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Sampan.Json;

namespace Sampan.Idempotency;

/// <summary>Writes and reads the results of requests with an idempotency key. Any thread.</summary>
internal sealed class StoredResults
{
    // Precedes JSON with $id and $ref. Only a result with a cycle has it, because constructors cannot take references.
    private const char GraphMark = '&';

    private readonly JsonSerializerOptions _declared;
    private readonly JsonSerializerOptions _trees;
    private readonly JsonSerializerOptions _graphs;

    /// <summary>Takes the options of the application's endpoints.</summary>
    public StoredResults(JsonSerializerOptions endpoints)
    {
        var json = CompleteJson.From(endpoints, "result");
        json.Converters.Add(new UntypedValues(type =>
            throw Refuse($"it would lack the class {type.Name} of a value that is declared as object")));
        json.MakeReadOnly();
        _declared = json;
        _trees = CompleteJson.With(json, KeepIgnoredMembers);
        _graphs = new JsonSerializerOptions(_trees) { ReferenceHandler = ReferenceHandler.Preserve };
        _graphs.MakeReadOnly();
    }

    /// <summary>Throws if a retry could not get any result of a type.</summary>
    public void Check<TResult>()
    {
        var type = typeof(TResult);
        if (type.IsAssignableTo(typeof(IResult)) || type.IsAssignableTo(typeof(IActionResult))
            || type.IsAssignableTo(typeof(IConvertToActionResult)) || type == typeof(object))
        {
            throw new InvalidOperationException(
                $"The result of the code is {type.Name}, which cannot be stored for a retry. Return the data, and "
                + "create the response after RunAsync.");
        }

        if (UnreadValues.Find(_trees.GetTypeInfo<TResult>()).FirstOrDefault() is { } loss)
        {
            throw new InvalidOperationException($"In the result that a retry would get, JSON loses {loss}");
        }
    }

    /// <summary>Returns the stored form. It is read again, so that only a result for all retries commits.</summary>
    public string Write<TResult>(TResult result)
    {
        try
        {
            var stored = TryWriteTree(result)
                ?? GraphMark + JsonSerializer.Serialize(result, _graphs.GetTypeInfo<TResult>());
            _ = JsonSerializer.Deserialize(stored.TrimStart(GraphMark), TypeOf<TResult>(stored));
            return stored;
        }
        catch (Exception failure) when (CompleteJson.IsRefusal(failure))
        {
            throw Refuse(UserCode.Describe(failure), failure);
        }
    }

    /// <summary>Reads a result, which another version can have written with more or fewer members.</summary>
    public TResult Read<TResult>(string stored)
    {
        var type = TypeOf<TResult>(stored);
        try
        {
            using var json = JsonDocument.Parse(stored.TrimStart(GraphMark), new() { MaxDepth = _trees.MaxDepth });
            var result = json.Deserialize(type)!; // It is null only if the code has returned null.
            return FindRenamed(json.RootElement, JsonSerializer.SerializeToElement(result, type)) is { } renamed
                ? throw RefuseStored<TResult>(renamed, cause: null)
                : result;
        }
        catch (Exception failure) when (CompleteJson.IsRefusal(failure))
        {
            throw RefuseStored<TResult>(UserCode.Describe(failure), failure);
        }
    }

    private static InvalidOperationException Refuse(string reason, Exception? cause = null) => new(
        $"The result of the code cannot be stored for a retry: {reason}. Return only the data of the response.", cause);

    private static InvalidOperationException RefuseStored<TResult>(string reason, Exception? cause) => new(
        $"The request has taken effect, but its stored result is not a {TypeRules.NameOf(typeof(TResult))} of this "
        + $"version: {reason}. Keep the stored name of a member with [JsonPropertyName], and keep its type.",
        cause);

    // If an object has both lost and gained a member, the new one may stand for the old one, and must not be 0.
    private static string? FindRenamed(JsonElement stored, JsonElement read)
    {
        if (stored.ValueKind != read.ValueKind || stored.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            return null;
        }

        if (stored.ValueKind == JsonValueKind.Array)
        {
            return stored.EnumerateArray().Zip(read.EnumerateArray(), FindRenamed).OfType<string>().FirstOrDefault();
        }

        var before = MembersOf(stored);
        var now = MembersOf(read);
        if (before.Keys.FirstOrDefault(name => !now.ContainsKey(name)) is { } lost
            && now.Keys.FirstOrDefault(name => !before.ContainsKey(name)) is { } gained)
        {
            return $"it has {PlainText.Name(lost)} instead of {PlainText.Name(gained)}";
        }

        return before.Select(member => FindRenamed(member.Value, now.GetValueOrDefault(member.Key)))
            .OfType<string>().FirstOrDefault();
    }

    private static Dictionary<string, JsonElement> MembersOf(JsonElement value) => value.EnumerateObject()
        .Where(member => member.Name is not ("$id" or "$ref"))
        .DistinctBy(member => member.Name, StringComparer.Ordinal)
        .ToDictionary(member => member.Name, member => member.Value, StringComparer.Ordinal);

    // Returns null for a computed property, which loses nothing.
    private static (Func<object, object?> Get, Action<object, object?> Set)? AccessOf(Type owner, MemberInfo member)
    {
        if (member is PropertyInfo { CanRead: true, CanWrite: true } property)
        {
            return (property.GetValue, property.SetValue);
        }

        var field = member as FieldInfo ?? MemberFilling.FieldsOf(owner)
            .FirstOrDefault(one => string.Equals(MemberFilling.PropertyOf(one), member.Name, StringComparison.Ordinal));
        return field is null ? null : (field.GetValue, field.SetValue);
    }

    private JsonTypeInfo<TResult> TypeOf<TResult>(string stored) =>
        (stored.StartsWith(GraphMark) ? _graphs : _trees).GetTypeInfo<TResult>();

    private string? TryWriteTree<TResult>(TResult result)
    {
        try
        {
            return JsonSerializer.Serialize(result, _trees.GetTypeInfo<TResult>());
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // [JsonIgnore] keeps a member out of the response, but the code after the transaction can still use it.
    private void KeepIgnoredMembers(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if (property is not { Get: null, AttributeProvider: MemberInfo member }
                || !member.IsDefined(typeof(JsonIgnoreAttribute)) || AccessOf(type.Type, member) is not var (get, set))
            {
                continue;
            }

            if (CanKeep(property.PropertyType))
            {
                property.Get = get;
                property.Set = set;
                continue;
            }

            type.OnSerializing += owner =>
            {
                if (get(owner) is not (null or ICollection { Count: 0 }))
                {
                    throw Refuse($"JSON loses the value of {type.Type.Name}.{member.Name}");
                }
            };
        }
    }

    private bool CanKeep(Type member)
    {
        var type = Nullable.GetUnderlyingType(member) ?? member;
        var isLossless = false;
        UserCode.Try(() => isLossless = !UnreadValues.Find(_declared.GetTypeInfo(type)).Any());
        return isLossless;
    }
}
