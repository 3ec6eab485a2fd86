using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Io;
using Sampan.Kubernetes.Pods;
using Sampan.Kubernetes.Pods.Api;

namespace Sampan.Cli.Kubernetes;

/// <summary><c>sampan pods follow</c>: measures the delivery of pods, raises alarms, and repairs nodes.</summary>
internal sealed class PodsFollowCommand
{
    private const string Text = """
        The command logs each late pod, and runs until Ctrl-C or SIGTERM. With
        --endpoints, it raises alarms in that Sampan cluster, and only one of several
        instances is active. Without --endpoints, it uses no Sampan cluster, and only
        logs its alarms. deploy/pods.yaml runs the command in Kubernetes. See
        docs/operate/kubernetes-pods.md.

        Example:
          sampan pods follow --endpoints 127.0.0.1:2379
        """;

    private readonly ConnectionOptions _connection = ConnectionOptions.ForServices();
    private readonly MetricsOption _metrics = new();
    private readonly Option<bool> _repair = new("--repair")
    {
        Description = "Experimental: taints a node that fails pods, and evicts its pending pods. Requires --endpoints.",
    };

    private readonly Option<double> _objective = new("--objective")
    {
        Description = "The share of pods that should be delivered in time.",
        HelpName = "percent",
        DefaultValueFactory = _ => new FollowSettings().ObjectivePercent,
        CustomParser = ParseObjective,
    };

    private readonly Option<string[]> _conditions = new("--condition")
    {
        Description = "A node condition that marks a failing node, such as KernelDeadlock. Can be repeated.",
        HelpName = "type",
        CustomParser = ParseConditions,
    };

    private PodsFollowCommand()
    {
    }

    /// <summary>Creates the command, which inherits the options and the argument of its parent.</summary>
    public static Command Create(PodsArguments shared, Argument pod, Option[] ofList)
    {
        var follow = new PodsFollowCommand();
        var command = new ExplainedCommand("follow", "Serves metrics of pods, raises alarms, and repairs nodes.", Text)
        {
            follow._repair, follow._objective, follow._conditions, follow._metrics.Option,
        };
        follow._connection.AddTo(command);
        command.Options.Single(option => option.Name is "--endpoints").Description =
            "Client addresses of Sampan members, separated by commas. Without them, alarms are only logged.";
        command.Validators.Add(parsed =>
        {
            if (parsed.GetResult(pod) is { Tokens: [var token] })
            {
                parsed.AddError($"follow watches all pods; leave out '{token.Value}'.");
            }
            else if (Array.Find(ofList, option => parsed.GetResult(option) is { Implicit: false }) is { } given)
            {
                parsed.AddError($"{given.Name} is not an option of follow; leave it out.");
            }
            else if (parsed.GetValue(follow._repair) && !follow._connection.HasEndpoints(parsed))
            {
                parsed.AddError("--repair requires --endpoints, so that only one instance repairs at a time.");
            }
        });
        command.SetAction((parsed, stop) =>
            shared.RunAsync(parsed, api => follow.RunAsync(api, shared.WithinOf(parsed), parsed, stop)));
        return command;
    }

    // With a much lower objective, even the failure of all pods would not use the error budget fast enough to alarm.
    private static double ParseObjective(ArgumentResult parsed)
    {
        var text = parsed.Tokens[^1].Value;
        if (!double.TryParse(text.TrimEnd('%'), NumberStyles.Float, CultureInfo.InvariantCulture, out var percent)
            || percent is not (>= 95 and <= 99.999))
        {
            parsed.AddError($"--objective is '{text}'; it must be a percentage from 95 to 99.999.");
        }

        return percent;
    }

    private static string[] ParseConditions(ArgumentResult parsed)
    {
        string[] types = [.. parsed.Tokens.SelectMany(token => token.Value.Split(',', StringSplitOptions.TrimEntries))];
        foreach (var type in types.Where(type => type.ToUpperInvariant() is "" or "READY"
            || !type.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '/' or '-' or '_')))
        {
            parsed.AddError(
                $"--condition is '{type}'; it must be a condition that is true on a failing node, such as "
                + "KernelDeadlock.");
        }

        return types;
    }

    private async Task<int> RunAsync(ApiClient api, TimeSpan within, ParseResult parsed, CancellationToken stop)
    {
        var settings = new FollowSettings
        {
            Within = within,
            ObjectivePercent = parsed.GetValue(_objective),
            Repairs = parsed.GetValue(_repair),
            Conditions = parsed.GetValue(_conditions) ?? [],
        };
        using var logs = Running.Logs(LogLevel.Information);
        var logger = logs.CreateLogger("sampan");
        var follower = new PodFollower(api, settings, new BootTimeProvider(), logger);
        return await _metrics.ServeAsync(
            parsed,
            logs,
            follower.GetMetrics,
            () => follower.Problem,
            () => _connection.HasEndpoints(parsed.CommandResult)
                ? _connection.RunAsync(parsed, cluster => FollowAsync(cluster.Connection), logger)
                : FollowAsync(null));

        async Task<int> FollowAsync(EtcdConnection? cluster)
        {
            await follower.RunAsync(cluster, stop);
            return 0;
        }
    }
}
