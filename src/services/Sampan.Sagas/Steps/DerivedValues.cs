using System.Text.Json.Serialization.Metadata;

namespace Sampan.Steps;

/// <summary>Finds the properties that JSON omits because a value is declared as its base class or interface.</summary>
internal static class DerivedValues
{
    /// <summary>Returns the class of a value. A proxy of EF Core counts as the class that it stands for.</summary>
    public static Type ClassOf<T>(T value) => (value?.GetType() ?? typeof(T)) is var type
        && type is { Assembly.IsDynamic: true, BaseType: { } proxied } ? proxied : type;

    /// <summary>Describes the first omitted property, and how to keep it; null if none is omitted.</summary>
    public static string? FindLostProperty(JsonTypeInfo declared, Type actual) =>
        actual != declared.Type && declared.PolymorphismOptions is null
        && declared.Options.TryGetTypeInfo(actual, out var own)
        && own.Properties.FirstOrDefault(member => member.Get is not null && !declared.Properties
            .Any(known => string.Equals(known.Name, member.Name, StringComparison.Ordinal))) is { } lost
            ? $"the property {lost.Name} of {actual.Name}, because the value is declared as {declared.Type.Name}. "
                + $"Add [JsonDerivedType] to {declared.Type.Name}, or declare the value as {actual.Name}."
            : null;

    /// <summary>Returns a way to write a type that reports each omitted property, with the declared type.</summary>
    public static JsonTypeInfo<T> Watch<T>(JsonTypeInfo<T> json, Action<JsonTypeInfo, string> report) =>
        ResultType.JsonOf<T>(new(json.Options)
        {
            TypeInfoResolver = json.Options.TypeInfoResolver?.WithAddedModifier(type =>
            {
                if (type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false })
                {
                    type.OnSerializing += value =>
                    {
                        if (FindLostProperty(type, ClassOf(value)) is { } loss)
                        {
                            report(type, loss);
                        }
                    };
                }
            }),
        });
}
