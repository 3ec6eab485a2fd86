using System.CommandLine;
using System.Text.Json.Nodes;
using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Kubernetes.Pods;
using Sampan.Kubernetes.Pods.Delivery;

namespace Sampan.Cli.Kubernetes;

/// <summary><c>sampan pods</c>: shows the pods of Kubernetes that are late, and why.</summary>
internal static class PodsCommand
{
    private const string Text = """
        A pod is late if it is not ready within its deadline. The exit code is 1 if a
        pod is late. The command works with any Kubernetes cluster, and needs no Sampan
        cluster. See docs/operate/kubernetes-pods.md.

        Examples:
          sampan pods
          sampan pods --namespace shop --json
          sampan pods shop/web-7f-x2
        """;

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var (shared, space) = (new PodsArguments(), NamespaceOption());
        var name = NameArgument(space);
        var isJson = new Option<bool>("--json") { Description = "Prints the late pods as JSON." };
        var command = new ExplainedCommand("pods", "Finds late pods and their causes, and repairs failing nodes.", Text)
        {
            name, space, isJson, PodsFollowCommand.Create(shared, name, [space, isJson]),
            PodsRollCommand.Create(shared),
        };
        shared.AddTo(command);
        command.SetAction((parsed, cancellation) => shared.RunAsync(parsed, async api =>
        {
            var (console, now) = (parsed.InvocationConfiguration, Durations.Now);
            var wanted = parsed.GetValue(name)?.Split('/');
            var scope = parsed.GetValue(space) ?? wanted?[0];
            var report = await PodReport.ReadAsync(api, scope, wanted?[^1], shared.WithinOf(parsed), now, cancellation);
            if (report.Problem is { } problem)
            {
                await Running.WriteLineAsync(console.Error, $"{Running.Prefix}warning: {problem}");
            }

            if (wanted is not null && report is { Pod: null, Late: [] })
            {
                return await Running.FailAsync(console, $"There is no pod {scope}/{wanted[^1]}.");
            }

            if (parsed.GetValue(isJson))
            {
                await Running.WriteLineAsync(console.Output, JsonOf(report));
            }
            else if (report.Pod is { } pod)
            {
                await Running.WriteLineAsync(console.Output, $"{pod.FullName} {StateOf(pod, report.Late)}.");
                WriteDetails(console.Output, pod, report.Warnings, now);
            }
            else if (report.Late.Count > 0)
            {
                WriteList(console.Output, report.Late);
            }
            else
            {
                await Running.WriteLineAsync(console.Output, $"No pod is late ({report.Count} checked).");
            }

            return report.Late.Count > 0 ? Running.Failed : 0;
        }));
        return command;
    }

    private static Option<string?> NamespaceOption() => new("--namespace", "-n")
    {
        Description = "Reads only this namespace, instead of all.",
        HelpName = "name",
        CustomParser = parsed =>
        {
            var name = parsed.Tokens[^1].Value;
            if (!name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-'))
            {
                parsed.AddError($"--namespace is '{name}'; it must have only a to z, 0 to 9 and hyphens.");
            }

            return name;
        },
    };

    private static Argument<string?> NameArgument(Option space)
    {
        var name = new Argument<string?>("POD")
        {
            Description = "NAMESPACE/NAME of a pod whose phases and warnings to show.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        name.Validators.Add(parsed =>
        {
            var prefix = parsed.GetResult(space) is null ? string.Empty : "namespace/";
            if (parsed.Tokens is [var token]
                && (prefix + token.Value).Split('/') is not [[not ('.' or '-'), ..], [_, ..]])
            {
                parsed.AddError($"POD is '{token.Value}'; it must be NAMESPACE/NAME, or a NAME with --namespace.");
            }
        });
        return name;
    }

    private static string StateOf(Pod pod, List<LatePod> late) => pod switch
    {
        _ when late is [{ Cause: var cause }, ..] =>
            $"is late{(pod.Node is "" ? null : $" on {pod.Node}")}. The cause blames the {cause.Blames}: {cause}",
        { Deleted: not null } => "is being deleted",
        { IsGated: true } => "is waiting for its scheduling gates",
        { Phase: Phase.Delivered } => $"was delivered on {pod.Node}",
        { WasReady: true } => $"was delivered on {pod.Node}, but is no longer ready",
        { HasFailed: true } => $"has failed: {pod.Cause}",
        _ => "is starting, and is not late yet",
    };

    private static string JsonOf(PodReport report)
    {
        var late = report.Late.Select(pod => new JsonObject
        {
            ["pod"] = pod.Name,
            ["waitsSeconds"] = (long)pod.Waits.TotalSeconds,
            ["phase"] = pod.Phase,
            ["cause"] = pod.Cause.Name,
            ["blames"] = pod.Cause.Blames,
            ["node"] = pod.Node,
            ["message"] = pod.Cause.Message,
        });
        return new JsonObject { ["checked"] = report.Count, ["late"] = new JsonArray([.. late]) }.ToString();
    }

    private static void WriteList(TextWriter output, List<LatePod> pods)
    {
        var table = Printing.Table("pod", "waits", "in phase", "cause", "blames", "node", "message");
        foreach (var (name, waits, phase, cause, node) in pods)
        {
            table.AddTexts(name, Amounts.Age(waits), phase, cause.Name, cause.Blames, node, cause.Message);
        }

        Printing.Console(output).Write(table);
    }

    private static void WriteDetails(TextWriter output, Pod pod, List<Warning> warnings, DateTimeOffset now)
    {
        var phases = Printing.Table("phase", "state", "time");
        foreach (var (index, name) in Phases.Names.Index())
        {
            var (state, end) = (index - (int)pod.Phase) switch
            {
                < 0 => ("done", pod.Began[index + 1]),
                0 => pod.HasFailed ? ("failed", default(DateTimeOffset?)) : ("waiting", now),
                _ => ("not begun", null),
            };
            var time = end - pod.Began.Take(index + 1).Max();
            phases.AddTexts(name, state, time is null ? string.Empty : Amounts.Age(time.Value));
        }

        Printing.Console(output).Write(phases);
        if (warnings.Count > 0)
        {
            var table = Printing.Table("warning", "last seen", "message");
            foreach (var warning in warnings.OrderBy(warning => warning.Last))
            {
                table.AddTexts(warning.Reason, $"{Amounts.Age(now - warning.Last)} ago", warning.Message);
            }

            Printing.Console(output).Write(table);
        }
    }
}
