using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;

namespace Sampan.Sections;

/// <summary>Validates the data annotations of the objects inside options, which .NET omits.</summary>
internal static class NestedAnnotations
{
    /// <summary>Returns the mistakes, each with the path of its object, such as <c>Banks:0</c>.</summary>
    [RequiresUnreferencedCode("Reads the properties of the application's types.")]
    public static List<(string Path, ValidationResult Result)> FindMistakes<T>(T options)
        where T : class
    {
        var mistakes = new List<(string Path, ValidationResult Result)>();
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { options };
        var waiting = new Queue<Part>(PartsOf(new Part(string.Empty, options)));
        while (waiting.TryDequeue(out var part))
        {
            if (part.Value is null or string or ValueType || !seen.Add(part.Value))
            {
                continue;
            }

            var results = new List<ValidationResult>();
            Validator.TryValidateObject(
                part.Value, new ValidationContext(part.Value), results, validateAllProperties: true);
            mistakes.AddRange(results.Select(result => (part.Path, result)));
            PartsOf(part).ForEach(waiting.Enqueue);
        }

        return mistakes;
    }

    [RequiresUnreferencedCode("Reads the properties of the application's types.")]
    private static List<Part> PartsOf(Part owner)
    {
        var parts = new List<Part>();
        if (owner.Value is IDictionary entries)
        {
            foreach (DictionaryEntry entry in entries)
            {
                parts.Add(owner.Child($"{entry.Key}") with { Value = entry.Value });
            }
        }
        else if (owner.Value is ICollection items)
        {
            foreach (var item in items)
            {
                parts.Add(owner.Child($"{parts.Count}") with { Value = item });
            }
        }
        else if (owner.Value?.GetType() is { } type && !IsOfFramework(type))
        {
            foreach (var property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(IsStored))
            {
                var name = property.GetCustomAttribute<ConfigurationKeyNameAttribute>()?.Name ?? property.Name;
                parts.Add(owner.Child(name) with { Value = property.GetValue(owner.Value) });
            }
        }

        return parts;
    }

    private static bool IsOfFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    // A getter with code of its own can throw, or have an effect.
    private static bool IsStored(PropertyInfo property) =>
        property.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true;

    private readonly record struct Part(string Path, object? Value)
    {
        public Part Child(string name) => new(Path.Length == 0 ? name : $"{Path}:{name}", Value: null);
    }
}
