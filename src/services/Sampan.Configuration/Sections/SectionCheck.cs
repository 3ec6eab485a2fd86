using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Sampan.Secrets;

namespace Sampan.Sections;

/// <summary>Binds a section to a type, as the program does, and validates the data annotations.</summary>
internal sealed class SectionCheck
{
    private readonly string _section;
    private readonly Func<IConfigurationSection, IEnumerable<ValidationResult>> _validate;

    private SectionCheck(string section, Func<IConfigurationSection, IEnumerable<ValidationResult>> validate) =>
        (_section, _validate) = (section, validate);

    /// <summary>The check for a type.</summary>
    [RequiresDynamicCode("Binds a section.")]
    [RequiresUnreferencedCode("Binds a section.")]
    public static SectionCheck Of<T>(string section, Action<BinderOptions>? configureBinder)
        where T : class, new() => new(section, found =>
        {
            var value = new T();
            found.Bind(value, configureBinder);
            var results = new List<ValidationResult>();
            Validator.TryValidateObject(value, new ValidationContext(value), results, validateAllProperties: true);

            // A nested class that the configuration does not mention can be an unused option.
            return results.Concat(
                from nested in NestedAnnotations.FindMistakes(value)
                where found.GetSection(nested.Path).Exists()
                let name = string.Join(':', nested.Result.MemberNames.Take(1).Prepend(nested.Path))
                select new ValidationResult(nested.Result.ErrorMessage, [name]));
        });

    /// <summary>The check of a package for its own section.</summary>
    public static SectionCheck Of(string section, Func<IConfigurationSection, string?> findMistake) =>
        new(section, found => findMistake(found) is { } mistake ? [new ValidationResult(mistake)] : []);

    /// <summary>Returns the first wrong value and what is wrong with it, or null.</summary>
    /// <param name="configuration">The values.</param>
    /// <param name="secrets">The names of the values of which the result may not contain any part.</param>
    public string? FindMistake(IConfiguration configuration, IEnumerable<string> secrets)
    {
        if (FindMistake(configuration) is not { } mistake)
        {
            return null;
        }

        var hidden = secrets.Where(name => $"{name}:".StartsWith($"{_section}:", StringComparison.OrdinalIgnoreCase))
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .Select(name => new KeyValuePair<string, string?>(name, SecretValue.Hidden)).ToList();
        if (hidden.Count == 0)
        {
            return mistake;
        }

        // A search for the secret in the text would miss a part of it, or a lowercase copy, as parsers of connection
        // strings report them. But a text that is the same without the secrets cannot contain them.
        var without = new ConfigurationBuilder().AddConfiguration(configuration).AddInMemoryCollection(hidden).Build();
        if (string.Equals(FindMistake(without), mistake, StringComparison.Ordinal))
        {
            return mistake;
        }

        var wrong = configuration.GetSection(_section).AsEnumerable().Select(value => value.Key)
            .FirstOrDefault(name => mistake.StartsWith($"{name}: ", StringComparison.OrdinalIgnoreCase), _section);
        return $"{wrong} is invalid; the reason is hidden because it may contain a secret.";
    }

    private string? FindMistake(IConfiguration configuration)
    {
        var section = configuration.GetSection(_section);
        try
        {
            return _validate(section).Select(result => Text(result)).FirstOrDefault();
        }
        catch (Exception exception)
        {
            // The type belongs to the program, and its setters and validation can throw any exception.
            return Text(section, exception);
        }
    }

    // The binder names the value in its message only, and says what is wrong in the inner exception.
    private string Text(IConfigurationSection section, Exception exception)
    {
        var reason = (exception.InnerException ?? exception).Message.Split(" (Parameter '")[0];
        if (reason.Contains(nameof(BinderOptions.ErrorOnUnknownConfiguration), StringComparison.Ordinal))
        {
            // The sentence of the binder explains its option. The unknown names are at its end.
            return $"{_section}: unknown names: {reason[(reason.LastIndexOf(": ", StringComparison.Ordinal) + 2)..]}";
        }

        var wrong = section.AsEnumerable().FirstOrDefault(
            value => exception.Message.Contains($"'{value.Key}'", StringComparison.Ordinal));
        return wrong.Value is not { Length: > 0 } value ? $"{_section}: {reason}"
            : reason.Contains(value, StringComparison.Ordinal) ? $"{wrong.Key}: {reason}"
            : $"{wrong.Key}: '{value}' is wrong: {reason}";
    }

    private string Text(ValidationResult result) =>
        $"{string.Join(':', result.MemberNames.Take(1).Prepend(_section))}: {result.ErrorMessage}";
}
