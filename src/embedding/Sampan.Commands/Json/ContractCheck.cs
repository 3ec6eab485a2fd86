using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Checks that JSON restores all that a type contains. Throws an <see cref="InvalidOperationException"/> that names the
/// first member of which a part would be lost or changed, and says what to do.
/// </summary>
internal sealed class ContractCheck
{
    private readonly JsonSerializerOptions _options;
    private readonly string _role;
    private readonly bool _isState;
    private readonly Queue<Use> _open = new();

    private ContractCheck(JsonSerializerOptions options, string role, bool isState)
    {
        _options = options;
        _role = role;
        _isState = isState;
    }

    /// <summary>
    /// Checks a state. A store that was not restarted has the original, and another one what JSON made of it, so both
    /// must be equal.
    /// </summary>
    public static void OfState(JsonSerializerOptions options, Type type) =>
        new ContractCheck(options, $"The state {TypeRules.NameOf(type)}", isState: true).Run(type);

    /// <summary>Checks a command or query. All stores read it from the same JSON.</summary>
    public static void OfRequest(JsonSerializerOptions options, Type type, bool isCommand) =>
        new ContractCheck(options, $"The {(isCommand ? "command" : "query")} {type.Name}", isState: false).Run(type);

    private void Run(Type root)
    {
        var known = new HashSet<(Type, bool, bool)>();
        _open.Enqueue(new Use(root, Member: null, IsRead: true, IsFilled: false));
        while (_open.TryDequeue(out var use))
        {
            var type = Nullable.GetUnderlyingType(use.Type) ?? use.Type;
            if (known.Add((type, use.IsRead, use.IsFilled)))
            {
                Check(use with { Type = type }, InfoOf(type));
            }
        }
    }

    private void Check(Use use, JsonTypeInfo info)
    {
        Require(TypeRules.OfType(info, use.IsRead, use.IsFilled), use);
        if (_isState && use.IsRead)
        {
            Require(TypeRules.OfStateType(info.Type), use);
        }

        if (use.IsRead)
        {
            CheckFields(info);
        }

        if (info.Kind == JsonTypeInfoKind.Object)
        {
            CheckMembers(use, info);
        }
        else if (info.ElementType is { } element)
        {
            _open.Enqueue(use with { Type = element, IsFilled = false });
        }
    }

    private void CheckMembers(Use use, JsonTypeInfo info)
    {
        var sample = _isState && use.IsRead ? info.CreateObject?.Invoke() : null;
        foreach (var property in info.Properties)
        {
            if (property.Get is not { } get)
            {
                continue;
            }

            var isFilled = property.ObjectCreationHandling == JsonObjectCreationHandling.Populate;
            var isRead = use.IsRead && TypeRules.IsRead(property);
            var name = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
            var member = new Use(property.PropertyType, $"{TypeRules.NameOf(info.Type)}.{name}", isRead, isFilled);
            _open.Enqueue(member);
            if (sample is not null && isRead && !isFilled && MemberFilling.IsHeld(info.Type, property)
                && get(sample) is IEnumerable first)
            {
                Require(TypeRules.OfReplaced(InfoOf(property.PropertyType), first), member);
            }
        }

        foreach (var derived in info.PolymorphismOptions?.DerivedTypes ?? [])
        {
            _open.Enqueue(use with { Type = derived.DerivedType });
        }
    }

    private JsonTypeInfo InfoOf(Type type)
    {
        try
        {
            return _options.GetTypeInfo(type);
        }
        catch (Exception exception) when (exception is NotSupportedException or InvalidOperationException)
        {
            throw new InvalidOperationException($"{_role} cannot be stored as JSON: {exception.Message}", exception);
        }
    }

    private void Require(string? problem, Use use)
    {
        if (problem is not null)
        {
            var place = use.Member is null ? string.Empty : $" in {use.Member}";
            throw new InvalidOperationException(
                $"{_role} contains a value of type {TypeRules.NameOf(use.Type)}{place}: {problem}.");
        }
    }

    private void CheckFields(JsonTypeInfo info)
    {
        // A collection of the program stores its elements in fields, unless it derives from one of .NET.
        var isCollection = info.Kind != JsonTypeInfoKind.Object;
        if (isCollection && !(TypeRules.IsCollection(info) && TypeRules.ExtendsCollection(info.Type)))
        {
            return;
        }

        foreach (var field in MemberFilling.FieldsOf(info.Type))
        {
            if (isCollection ? !IsIgnored(field) : !IsStored(info, field))
            {
                var property = MemberFilling.PropertyOf(field);
                var remedy = isCollection ? "keep it outside of the collection"
                    : property is not null ? "give it a setter, which may be private"
                    : "mark it with [JsonInclude]";
                var member = $"{TypeRules.NameOf(info.Type)}.{property ?? field.Name}";
                throw new InvalidOperationException(
                    $"{_role} would lose {member} in a snapshot, because it cannot be read back from JSON: {remedy}, "
                    + "or mark it with [JsonIgnore] if it can be lost.");
            }
        }
    }

    /// <summary>Whether JSON restores a field, or the program has declared that it may be lost.</summary>
    public static bool IsStored(JsonTypeInfo info, FieldInfo field)
    {
        var member = MemberFilling.PropertyOf(field) ?? field.Name;
        var own = info.Properties.FirstOrDefault(property =>
            string.Equals((property.AttributeProvider as MemberInfo)?.Name, member, StringComparison.Ordinal));
        // A member that [JsonIgnore] excludes has no getter here, or is not listed.
        return own is null ? IsIgnored(field)
            : own.Get is null || TypeRules.IsRead(own) || (own.AttributeProvider is FieldInfo && IsConstant(field));
    }

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "A removed constructor is not used.")]
    private static bool IsConstant(FieldInfo field) => field.DeclaringType?
        .GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Any(constructor => constructor.GetParameters().Length > 0) == false;

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "The property of an existing backing field is used, so it is not removed.")]
    private static bool IsIgnored(FieldInfo field) => field.IsDefined(typeof(JsonIgnoreAttribute))
        || (MemberFilling.PropertyOf(field) is { } name && field.DeclaringType?.GetProperty(
            name, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            ?.IsDefined(typeof(JsonIgnoreAttribute)) == true);

    /// <summary>Where a type is used.</summary>
    /// <param name="Type">The type.</param>
    /// <param name="Member">The member that contains it; null for the checked type itself.</param>
    /// <param name="IsRead">Whether its values are read from JSON.</param>
    /// <param name="IsFilled">Whether the collection exists and is filled.</param>
    private sealed record Use(Type Type, string? Member, bool IsRead, bool IsFilled);
}
