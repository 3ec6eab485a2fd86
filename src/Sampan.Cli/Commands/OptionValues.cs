using System.CommandLine;
using Sampan.Cli.Serving;

namespace Sampan.Cli.Commands;

/// <summary>Makes the parser take the value of an option as it is, and finds unknown options.</summary>
internal static class OptionValues
{
    /// <summary>
    /// Joins each option with its value, as <c>--option=value</c>. The parser interprets a separate value that is
    /// <c>--</c> or looks like <c>--other=value</c>. An empty value stays separate, because it ignores that after
    /// <c>=</c>.
    /// </summary>
    public static IReadOnlyList<string> Join(Command root, IReadOnlyList<string> arguments)
    {
        var joined = new List<string>();
        var command = root;
        for (var i = 0; i < arguments.Count; i++)
        {
            if (arguments[i] is "--")
            {
                return [.. joined, .. arguments.Skip(i)];
            }

            var word = command.Name is ServerCommand.Name ? ServerCommand.Normalize(arguments[i]) : arguments[i];
            var isBareSwitch = word.Contains('=', StringComparison.Ordinal)
                && !arguments[i].Contains('=', StringComparison.Ordinal);
            if (isBareSwitch && bool.TryParse(arguments.ElementAtOrDefault(i + 1), out _))
            {
                // A switch of the server needs no value, but the help shows one.
                word = $"{word.Split('=')[0]}={arguments[++i]}";
            }

            command = Enter(command, word);
            var name = word.EndsWith('=') || word.EndsWith(':') ? word[..^1] : word;
            if (!NeedsValue(command, name) || (name.Length == word.Length && i + 1 == arguments.Count))
            {
                joined.Add(word);
                continue;
            }

            var value = name.Length < word.Length ? string.Empty : arguments[++i];
            joined.AddRange(value.Length > 0 ? [$"{name}={value}"] : [name, value]);
        }

        return joined;
    }

    /// <summary>
    /// Returns the error for the first unknown option, or null. The parser would take it for an argument, such as a key
    /// or the name of a file.
    /// </summary>
    public static string? FindUnknown(Command root, IReadOnlyList<string> arguments)
    {
        var command = root;
        foreach (var word in Join(root, arguments).TakeWhile(word => word is not "--"))
        {
            command = Enter(command, word);

            // The error omits the value, which can be a password.
            var name = word.Split('=', ':')[0];
            string[] known = [.. OptionsOf(command).SelectMany(option => option.Aliases.Prepend(option.Name))];
            if (!LooksLikeOption(name, known) || known.Contains(name, StringComparer.Ordinal))
            {
                continue;
            }

            var error = $"there is no option '{PlainText.Name(name)}'";
            if (Spelling.FindNearest(known, name) is { } meant)
            {
                return $"{error}; did you mean {meant}?";
            }

            return command.Arguments.Count > 0 ? $"{error}. If it is an argument, put it after `--`." : $"{error}.";
        }

        return null;
    }

    // Negative numbers, PEM text and random IDs also begin with a dash.
    private static bool LooksLikeOption(string name, string[] known) => name switch
    {
        ['-', '-', not ('-' or ' '), ..] => true,
        ['-', var letter] => char.IsAsciiLetter(letter),
        _ => name.StartsWith('-') && known.Contains($"-{name}", StringComparer.Ordinal),
    };

    private static Command Enter(Command command, string word) => command.Subcommands
        .FirstOrDefault(inner => IsNamed(inner.Name, word) || inner.Aliases.Contains(word)) ?? command;

    private static bool NeedsValue(Command command, string name) => OptionsOf(command).Any(option =>
        option.Arity.MinimumNumberOfValues > 0 && (IsNamed(option.Name, name) || option.Aliases.Contains(name)));

    private static IEnumerable<Option> OptionsOf(Command command) =>
        command.Options.Concat(command.Parents.OfType<Command>().SelectMany(OptionsForAll));

    private static IEnumerable<Option> OptionsForAll(Command command) => command.Options
        .Where(option => option.Recursive)
        .Concat(command.Parents.OfType<Command>().SelectMany(OptionsForAll));

    private static bool IsNamed(string name, string word) => string.Equals(name, word, StringComparison.Ordinal);
}
