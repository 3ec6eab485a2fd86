using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Sampan.Json;

namespace Sampan.Idempotency;

/// <summary>Describes the request that the application passes with an idempotency key. Any thread.</summary>
/// <remarks>
/// A member with its initial value is omitted, because another version of the application may not have that member.
/// Only one value of each member is omitted, so different requests remain different.
/// </remarks>
internal sealed class RequestValues
{
    private const string Advice = "Pass the values that the caller has sent, such as new { payment.Amount }, or use "
        + "WithIdempotencyHeader.";

    private readonly JsonSerializerOptions _complete;
    private readonly JsonSerializerOptions _compared;

    /// <summary>Takes the options of the application's endpoints.</summary>
    public RequestValues(JsonSerializerOptions endpoints)
    {
        var json = CompleteJson.From(endpoints, "request");
        json.ReferenceHandler = ReferenceHandler.IgnoreCycles;
        json.Converters.Add(new UntypedValues(type => type.Name));
        _complete = CompleteJson.With(json, AddHiddenState);
        _compared = CompleteJson.With(_complete, OmitInitialValues);
    }

    /// <summary>Returns a text that is the same for all requests with the same values.</summary>
    public string Describe<TRequest>(TRequest request)
    {
        var actual = DerivedValues.ClassOf(request);
        var declared = Nullable.GetUnderlyingType(typeof(TRequest)) ?? typeof(TRequest);
        try
        {
            if (FindBase(declared, actual) is { } polymorphic)
            {
                return Write(request, polymorphic);
            }

            var hasOtherClass = request is not null && actual != declared && CompleteJson.IsOwnClass(actual);
            return (hasOtherClass ? actual.Name : null) + Write(request, _compared.GetTypeInfo(actual));
        }
        catch (Exception failure) when (CompleteJson.IsRefusal(failure))
        {
            throw Refuse(UserCode.Describe(failure), failure);
        }
    }

    private static string Write<T>(T value, JsonTypeInfo type) =>
        CanonicalJson.Of(JsonSerializer.SerializeToElement(value, type));

    private static InvalidOperationException Refuse(string reason, Exception? cause = null) =>
        new($"The request of an idempotency key cannot be compared with its retries: {reason}. {Advice}", cause);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The type of the property is object.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The type of the property is object.")]
    private static void AddHiddenState(JsonTypeInfo type)
    {
        var isOpaque = new Lazy<bool>(() => IsOpaque(type));
        Action<object> check = value =>
        {
            if (isOpaque.Value)
            {
                throw Refuse($"JSON lacks the content of a {value.GetType().Name}");
            }
        };
        type.OnSerializing = check + type.OnSerializing;

        // A base class can have a field with the same name.
        var hidden = MemberFilling.FieldsOf(type.Type).Where(field => IsHidden(type, field));
        foreach (var fields in hidden.ToLookup(field => field.Name, StringComparer.OrdinalIgnoreCase))
        {
            var property = type.CreateJsonPropertyInfo(typeof(object), $"#{fields.Key}");
            property.Get = owner => fields.Select(field => field.GetValue(owner)).ToList();
            type.Properties.Add(property);
        }
    }

    private static bool IsOpaque(JsonTypeInfo type)
    {
        if (type.Type.IsAssignableTo(typeof(Stream)) || type.Type.IsAssignableTo(typeof(IFormFile)))
        {
            return true;
        }

        return TypeRules.IsOfNet(type.Type) && type.Type != typeof(ValueTuple)
            && TypeRules.OfType(type, isRead: true, isFilled: false) is not null;
    }

    // A field is hidden unless JSON has a member with its name, or the application has excluded it.
    private static bool IsHidden(JsonTypeInfo type, FieldInfo field)
    {
        if (field.FieldType.IsAssignableTo(typeof(Delegate)) || IsExcluded(field))
        {
            return false;
        }

        // The compiler puts the name of a property or a captured parameter between angle brackets.
        var name = field.Name.TrimStart('<').Split('>')[0].Trim('_');
        return !type.Properties.Any(property => property.AttributeProvider is MemberInfo member
            && string.Equals(member.Name, name, StringComparison.OrdinalIgnoreCase)
            && (property.Get is not null || IsExcluded(member)));
    }

    private static bool IsExcluded(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    private static Dictionary<string, string> ReadInitialValues(JsonTypeInfo type)
    {
        var first = InitialValues.Find(type) ?? new(StringComparer.Ordinal);
        var second = InitialValues.Find(type) ?? first;
        var changing = first.Keys.FirstOrDefault(
            name => !string.Equals(first[name], second.GetValueOrDefault(name), StringComparison.Ordinal));
        if (changing is not null)
        {
            throw Refuse($"{type.Type.Name}.{changing} has another initial value in each object");
        }

        return first.ToDictionary(
            one => one.Key, one => CanonicalJson.Of(JsonElement.Parse(one.Value)), StringComparer.Ordinal);
    }

    // A required member has no initial value. Like a parameter, it is omitted if it has the default of its type.
    private static bool IsInitial(JsonPropertyInfo property, string json, Dictionary<string, string> initial)
    {
        if (initial.TryGetValue(property.Name, out var known))
        {
            return string.Equals(json, known, StringComparison.Ordinal);
        }

        var canBeNull = !property.PropertyType.IsValueType
            || Nullable.GetUnderlyingType(property.PropertyType) is not null;
        return canBeNull ? json is "null" : json is "0" or "false";
    }

    // Returns the type whose JSON states the class of a value; null if there is none.
    private JsonTypeInfo? FindBase(Type declared, Type actual)
    {
        List<Type> candidates = [declared];
        for (var parent = actual.BaseType; parent is not null; parent = parent.BaseType)
        {
            candidates.Add(parent);
        }

        return candidates.Where(CompleteJson.IsOwnClass)
            .Select(type => _compared.TryGetTypeInfo(type, out var info) ? info : null)
            .LastOrDefault(NamesClass);

        bool NamesClass(JsonTypeInfo? info) =>
            info?.PolymorphismOptions is { } classes && classes.DerivedTypes.Any(one => one.DerivedType == actual);
    }

    private void OmitInitialValues(JsonTypeInfo type)
    {
        var initial = new Lazy<Dictionary<string, string>>(() => ReadInitialValues(_complete.GetTypeInfo(type.Type)));
        foreach (var property in type.Properties.Where(one => one is { Get: not null, IsExtensionData: false }))
        {
            var json = new Lazy<JsonTypeInfo>(() => TypeOf(property));
            property.ShouldSerialize = (_, value) => !IsInitial(property, Write(value, json.Value), initial.Value);
        }
    }

    private JsonTypeInfo TypeOf(JsonPropertyInfo property)
    {
        if (property.CustomConverter is not { } converter)
        {
            return _complete.GetTypeInfo(property.PropertyType);
        }

        var json = new JsonSerializerOptions(_complete);
        json.Converters.Insert(0, converter);
        json.MakeReadOnly();
        return json.GetTypeInfo(property.PropertyType);
    }
}
