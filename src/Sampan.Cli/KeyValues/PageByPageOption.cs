using System.CommandLine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Cli.KeyValues;

/// <summary><c>--page-by-page</c>, which lets a scan or a count work without a snapshot.</summary>
internal sealed class PageByPageOption : Option<bool>
{
    /// <summary>Creates the option.</summary>
    public PageByPageOption()
        : base("--page-by-page") =>
        Description = "Reads without a snapshot. The result can include a part of a concurrent write.";

    /// <summary>Returns the consistency that a command line selects. A local read never takes a snapshot.</summary>
    public ReadConsistency Of(ParseResult parsed, LocalOption local) =>
        parsed.GetValue(this) && !parsed.GetValue(local) ? ReadConsistency.PageByPage : local.Of(parsed);
}
