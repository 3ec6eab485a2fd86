using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Finds what JSON omits because a value is declared as its base class or interface.</summary>
internal static class DerivedValues
{
    /// <summary>Returns the class of a value. A proxy of EF Core counts as the class that it stands for.</summary>
    public static Type ClassOf<T>(T value) => (value?.GetType() ?? typeof(T)) is var type
        && type is { Assembly.IsDynamic: true, BaseType: { } proxied } ? proxied : type;

    /// <summary>Describes the first omitted property, and how to keep it; null if none is omitted.</summary>
    public static string? FindLostProperty(JsonTypeInfo declared, Type actual) =>
        IsLost(declared, actual) && declared.Options.TryGetTypeInfo(actual, out var own)
        && own.Properties.FirstOrDefault(member => member.Get is not null && !declared.Properties
            .Any(known => string.Equals(known.Name, member.Name, StringComparison.Ordinal))) is { } lost
            ? $"the property {lost.Name} of {Explain(declared, actual)}"
            : null;

    /// <summary>The same for a reader that calls the methods of the value, and so needs its class.</summary>
    public static string? FindLostClass(JsonTypeInfo declared, Type actual) =>
        IsLost(declared, actual) ? $"the class {Explain(declared, actual)}" : null;

    /// <summary>Returns settings that report, with the declared type, each loss in the values they write.</summary>
    public static JsonSerializerOptions Watch(
        JsonSerializerOptions json, Func<JsonTypeInfo, Type, string?> find, Action<JsonTypeInfo, string> report) =>
        new(json)
        {
            TypeInfoResolver = json.TypeInfoResolver?.WithAddedModifier(type =>
            {
                if (type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false })
                {
                    type.OnSerializing += value =>
                    {
                        if (value.GetType() != type.Type && find(type, ClassOf(value)) is { } loss)
                        {
                            report(type, loss);
                        }
                    };
                }
            }),
        };

    private static bool IsLost(JsonTypeInfo declared, Type actual) =>
        actual != declared.Type && declared.PolymorphismOptions is null;

    private static string Explain(JsonTypeInfo declared, Type actual) =>
        $"{actual.Name}, because the value is declared as {declared.Type.Name}. Add [JsonDerivedType] to "
        + $"{declared.Type.Name}, or declare the value as {actual.Name}.";
}
