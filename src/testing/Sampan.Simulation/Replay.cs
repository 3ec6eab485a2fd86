using System.Globalization;
using System.Reflection;
using System.Text;

namespace Sampan.Simulation;

/// <summary>Describes how to repeat a run: the commit and the command.</summary>
internal static class Replay
{
    /// <summary>The line to print with a failure.</summary>
    public static string Describe(SimulationOptions options) => $"commit {Commit()}, replay: {Command(options)}";

    // The build reads it from git. It marks uncommitted changes, because the commit alone may not fail.
    private static string Commit() => typeof(Replay).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .FirstOrDefault(fact => string.Equals(fact.Key, "SampanSources", StringComparison.Ordinal))?.Value switch
    {
        null or "" => "unknown (built without git)",
        var dirty when dirty.EndsWith("-dirty", StringComparison.Ordinal) => $"{dirty[..^6]} with changes of its own",
        var clean => clean,
    };

    /// <summary>The command that repeats the run.</summary>
    public static string Command(SimulationOptions options)
    {
        if (options.Machine is not null || options.Provoked is not null)
        {
            return $"the same SimulationOptions with Seed = {options.Seed}";
        }

        var command = new StringBuilder();
        command.Append(CultureInfo.InvariantCulture, $"eng/sim --seed {options.Seed} --events {options.Events}");
        Add("--stores", $"{options.Stores}");
        Add("--voters", $"{options.Voters}");
        Add("--learners", $"{options.Learners}");
        Add("--groups", $"{options.Groups}");
        Add("--clients", $"{options.Clients}");
        Add("--workload", $"{options.Workload}");
        var isUsual = options.ElectionTimeout == new SimulationOptions { Seed = options.Seed }.ElectionTimeout;
        Add("--timeout", isUsual ? string.Empty : $"{options.ElectionTimeout.TotalMilliseconds:F0}");
        return command.Append(options.HasFaults ? string.Empty : " --calm").Append(" --trace").ToString();

        void Add(string name, string value)
        {
            if (value.Length > 0)
            {
                command.Append(' ').Append(name).Append(' ').Append(value);
            }
        }
    }
}
