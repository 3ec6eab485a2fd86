using System.CommandLine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Cli.KeyValues;

/// <summary><c>--local</c>, which lets a read work without a majority.</summary>
internal sealed class LocalOption : Option<bool>
{
    /// <summary>Creates the option.</summary>
    public LocalOption()
        : base("--local") => Description = "Reads without a majority. The result can be outdated.";

    /// <summary>Returns the consistency that a command line selects.</summary>
    public ReadConsistency Of(ParseResult parsed) =>
        parsed.GetValue(this) ? ReadConsistency.Local : ReadConsistency.Linearizable;
}
