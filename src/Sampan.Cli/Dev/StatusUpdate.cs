using System.Globalization;

namespace Sampan.Cli.Dev;

/// <summary>A state change of a store. Its process sends each one as a line to its parent process.</summary>
/// <param name="State">The new state.</param>
/// <param name="Term">The term; 0 if there is none.</param>
/// <param name="Reason">The reason of a problem, as a sentence; empty if none is known.</param>
internal sealed record StatusUpdate(StoreState State, ulong Term = 0, string Reason = "")
{
    /// <summary>Whether the process has ended because the cluster removed its member.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>Formats the update as a line.</summary>
    public string ToLine() => string.Create(CultureInfo.InvariantCulture, $"{State} {Term} {Reason}");

    /// <summary>Parses a line. Returns null if it is not an update.</summary>
    public static StatusUpdate? Parse(string line) =>
        line.Split(' ', 3) is [var state, var term, var reason]
        && Enum.TryParse<StoreState>(state, out var known)
        && ulong.TryParse(term, CultureInfo.InvariantCulture, out var number)
            ? new StatusUpdate(known, number, reason)
            : null;
}
