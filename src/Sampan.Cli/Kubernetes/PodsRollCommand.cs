using System.CommandLine;
using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.Kubernetes.Members;

namespace Sampan.Cli.Kubernetes;

/// <summary><c>sampan pods roll</c>: restarts the members of the Helm chart. Only the chart runs it.</summary>
internal static class PodsRollCommand
{
    /// <summary>Creates the command, which inherits the options for the API server.</summary>
    public static Command Create(PodsArguments shared)
    {
        var space = new Argument<string>("NAMESPACE") { Description = "The namespace of the release." };
        var name = new Argument<string>("NAME") { Description = "The StatefulSet of the members." };
        var probes = new MetricsOption();
        var command = new Command("roll", "Replaces the outdated pods of the Helm chart's members.")
        {
            space, name, probes.Option,
        };
        command.Hidden = true;
        command.SetAction((parsed, stop) => shared.RunAsync(parsed, async api =>
        {
            using var logs = Running.Logs(LogLevel.Information);
            var rollout = new PodRollout(
                api,
                Uri.EscapeDataString(parsed.GetRequiredValue(space)),
                Uri.EscapeDataString(parsed.GetRequiredValue(name)),
                new BootTimeProvider(),
                logs.CreateLogger("sampan"));
            return await probes.ServeAsync(parsed, logs, () => string.Empty, () => rollout.Remaining, async () =>
            {
                await rollout.RunAsync(stop);
                return 0;
            });
        }));
        return command;
    }
}
