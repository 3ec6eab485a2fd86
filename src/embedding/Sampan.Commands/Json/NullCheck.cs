using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Finds a null in a command where its type does not allow one: in a member, in those of nested objects, and among the
/// elements of collections. <c>Apply</c> would fail with it on all stores. Types without nullable annotations allow
/// null everywhere. Any thread.
/// </summary>
internal sealed class NullCheck(JsonSerializerOptions json)
{
    // Off in trimmed programs. There only members are checked, which a source generator described.
    private static readonly bool _knowsElements =
        !AppContext.TryGetSwitch("System.Reflection.NullabilityInfoContext.IsSupported", out var isOn) || isOn;

    private readonly ConcurrentDictionary<Type, Member[]> _members = new();

    /// <summary>
    /// Returns the path of the first such null, for example <c>Lines[2].Item</c>; null if there is none.
    /// </summary>
    public string? Find<TCommand>(TCommand command)
        where TCommand : notnull => FindInMembers(command)?.TrimStart('.');

    private string? FindIn<TValue>(TValue value, JsonTypeInfo type, NullabilityInfo? declared)
        where TValue : notnull => type.Kind switch
        {
            JsonTypeInfoKind.Object => FindInMembers(value),
            // A sequence that is computed may be read only once, by the serializer.
            JsonTypeInfoKind.Enumerable when value is IEnumerable all
                && (value is ICollection || !type.Type.IsInterface) => FindInElements(all, type, declared),
            JsonTypeInfoKind.Dictionary when value is IDictionary pairs => FindInElements(pairs.Values, type, declared),
            _ => null,
        };

    private string? FindInMembers<TValue>(TValue value)
        where TValue : notnull
    {
        foreach (var member in _members.GetOrAdd(value.GetType(), static (type, own) => own.MembersOf(type), this))
        {
            var found = member.Get(value) is { } content && !JsonContract.IsUnset(content)
                ? FindIn(content, member.Type, member.Declared)
                : member.IsNullable ? null
                : string.Empty;
            if (found is not null)
            {
                return $".{member.Name}{found}";
            }
        }

        return null;
    }

    private string? FindInElements(IEnumerable elements, JsonTypeInfo type, NullabilityInfo? declared)
    {
        if (type.ElementType is not { } elementType || HasNoNull(json.GetTypeInfo(elementType)))
        {
            return null;
        }

        var element = declared?.ElementType ?? declared?.GenericTypeArguments.LastOrDefault();
        var isNullable = element?.Type != elementType || element.ReadState != NullabilityState.NotNull;
        var position = 0;
        foreach (var content in elements)
        {
            var found = content is not null && !JsonContract.IsUnset(content)
                ? FindIn(content, json.GetTypeInfo(elementType), element)
                : isNullable ? null
                : string.Empty;
            if (found is not null)
            {
                return $"[{position}]{found}";
            }

            position++;
        }

        return null;
    }

    // The members that are read from JSON. Others are computed from these, and may fail if one is null.
    private Member[] MembersOf(Type type) => !json.TryGetTypeInfo(type, out var info)
        ? []
        :
        [
            .. from property in info.Properties
               let get = property.Get
               where get is not null && (property.Set is not null || property.AssociatedParameter is not null
                   || property.ObjectCreationHandling is not null)
               let content = json.GetTypeInfo(property.PropertyType)
               where !HasNoNull(content)
               select new Member(
                   (property.AttributeProvider as MemberInfo)?.Name ?? property.Name,
                   get,
                   property.IsGetNullable,
                   content,
                   DeclarationOf(property)),
        ];

    private static bool HasNoNull(JsonTypeInfo type) => type.Kind == JsonTypeInfoKind.None && type.Type.IsValueType
        && Nullable.GetUnderlyingType(type.Type) is null;

    private static NullabilityInfo? DeclarationOf(JsonPropertyInfo property) => !_knowsElements
        ? null
        : property.AttributeProvider switch
        {
            PropertyInfo member => new NullabilityInfoContext().Create(member),
            FieldInfo member => new NullabilityInfoContext().Create(member),
            _ => null,
        };

    private sealed record Member(
        string Name, Func<object, object?> Get, bool IsNullable, JsonTypeInfo Type, NullabilityInfo? Declared);
}
