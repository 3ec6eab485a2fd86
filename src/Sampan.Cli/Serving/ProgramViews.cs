using Sampan.Cli.Jobs;
using Sampan.Cli.Shards;
using Sampan.Operations;

namespace Sampan.Cli.Serving;

/// <summary>The views of the console in a member that this program runs.</summary>
internal static class ProgramViews
{
    /// <summary>All views, with those that need Quartz and Npgsql.</summary>
    public static ConsoleViews All { get; } = ConsoleViews.Standard.With([.. JobViews.All, .. TenantViews.All]);
}
