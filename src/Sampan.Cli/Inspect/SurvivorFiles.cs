using System.CommandLine.Parsing;
using Sampan.Storage.Recovery;

namespace Sampan.Cli.Inspect;

/// <summary>Reads the files that <c>sampan recover --describe</c> has printed.</summary>
internal static class SurvivorFiles
{
    /// <summary>The option that names a file.</summary>
    public const string Name = "--survivor";

    /// <summary>Returns the descriptions, and adds an error for each other file.</summary>
    public static Survivor[] Parse(ArgumentResult result)
    {
        Survivor[] survivors = [.. result.Tokens.Select(token => TryRead(token.Value, result)).OfType<Survivor>()];
        if (survivors.Length == 1 && result.Tokens is [var only])
        {
            // If each survivor got only its own file, each would become a cluster.
            result.AddError(
                $"{Name} names only '{only.Value}'; repeat it for each survivor, or omit it if there is only one.");
        }

        return survivors;
    }

    private static Survivor? TryRead(string path, ArgumentResult result)
    {
        if (!File.Exists(path))
        {
            result.AddError($"{Name} is '{path}', but there is no such file.");
            return null;
        }

        try
        {
            if (SurvivorText.TryDecode(File.ReadAllText(path)) is { } survivor)
            {
                return survivor;
            }

            result.AddError(
                $"{Name} is '{path}'; it must be a file with the whole output of `sampan recover DIR --describe`, "
                + $"which begins with \"{SurvivorText.Header}\".");
        }
        catch (IOException failure)
        {
            result.AddError($"{Name} is '{path}', which cannot be read: {failure.Message}");
        }
        catch (UnauthorizedAccessException)
        {
            result.AddError($"{Name} is '{path}', which this user may not read.");
        }

        return null;
    }
}
