using System.CommandLine;

namespace Sampan.Load.Overload;

/// <summary>Measures members with little memory under more load than they can take.</summary>
internal static class OverloadCommand
{
    /// <summary>Returns the command <c>overload</c>.</summary>
    public static Command Command(Option<int> seconds)
    {
        var only = new Option<string>("--only")
        {
            Description = "Measures only the loads whose system and name contain this text, such as 'Sampan puts'.",
            DefaultValueFactory = _ => string.Empty,
        };
        var command = new Command(
            "overload", "Measures members with 512 MiB at 2 and 10 times their best rate, and beside unread responses.")
        {
            seconds, only,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            (string System, string? Program, Workload? Writes)[] runs =
            [
                ("Sampan", Programs.Sampan, Workload.Transactions), ("etcd", Programs.Etcd, Workload.Transactions),
                ("Sampan", Programs.Sampan, Workload.Writes),
                ("Sampan", Programs.Sampan, Workload.Puts), ("etcd", Programs.Etcd, Workload.Puts),
                ("Sampan", Programs.Sampan, null), ("etcd", Programs.Etcd, null),
            ];
            await Console.Out.WriteLineAsync(OverloadRun.Head, cancellation);
            var chosen = parsed.GetValue(only) ?? string.Empty;
            var isEnforced = false;
            foreach (var (system, program, writes) in runs)
            {
                var name = $"{system} {writes?.Name ?? "unread responses"}";
                if (program is not null && name.Contains(chosen, StringComparison.Ordinal))
                {
                    using var run = new OverloadRun(system, program, parsed.GetValue(seconds));
                    await (writes is null ? run.ReadAsync(cancellation) : run.WriteAsync(writes, cancellation));
                    isEnforced = run.IsMemoryEnforced;
                }
            }

            await Console.Out.WriteLineAsync(
                isEnforced
                    ? "\nEach member had a control group of 512 MiB."
                    : "\nThis machine has no control groups of version 1, so only Sampan's heap was limited.",
                cancellation);
            return 0;
        });
        return command;
    }
}
