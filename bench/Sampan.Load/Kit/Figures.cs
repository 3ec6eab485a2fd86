using System.CommandLine;

namespace Sampan.Load.Kit;

/// <summary>Runs the parts of a command that measures required figures.</summary>
internal static class Figures
{
    /// <summary>The first line of the table of figures.</summary>
    public const string Head = "| Measurement | Result | Required | |";

    /// <summary>Returns the option that selects some of these parts.</summary>
    public static Option<string[]> Only(IEnumerable<string> parts)
    {
        string[] names = [.. parts];
        var only = new Option<string[]>("--only")
        {
            Description = $"Measures only these parts: {string.Join(", ", names)}.",
            AllowMultipleArgumentsPerToken = true,
        };
        only.AcceptOnlyFromAmong(names);
        return only;
    }

    /// <summary>Prints the figures of the selected parts, or of all. Returns 1 if one is missed, otherwise 0.</summary>
    public static async Task<int> MeasureAsync(
        IEnumerable<(string Name, Func<CancellationToken, Task<IReadOnlyList<Figure>>> MeasureAsync)> parts,
        string[] only,
        CancellationToken cancellation)
    {
        var all = new List<Figure>();
        foreach (var (name, measureAsync) in parts)
        {
            if (only.Length > 0 && !only.Contains(name, StringComparer.Ordinal))
            {
                continue;
            }

            foreach (var figure in await measureAsync(cancellation))
            {
                await Console.Error.WriteLineAsync(figure.ToString(), cancellation);
                all.Add(figure);
            }
        }

        await Console.Out.WriteLineAsync($"\n{Head}\n|---|--:|--:|---|\n{string.Join('\n', all)}", cancellation);
        return all.TrueForAll(figure => figure.IsMet) ? 0 : 1;
    }
}
