using System.CommandLine;
using System.Diagnostics;

namespace Sampan.Load.Churn;

/// <summary>Runs Sampan and etcd at the same time under the load of a Kubernetes API server.</summary>
internal static class ChurnCommand
{
    /// <summary>The command line of this measurement.</summary>
    public static Command Command()
    {
        var seconds = Number("--seconds", 120, "Duration of the load.");
        var rate = Number("--rate", 300, "Writes per second to each cluster, at most.");
        var history = Number("--history", 2000, "Writes between two compactions.");
        var busy = Number("--busy", 0, "Busy loops that take the CPU from the members, which then run with nice 19.");
        var others = new Option<string[]>("--also") { Description = "Other builds of Sampan for the same run." };
        var command = new Command(
            "churn",
            "Measures memory and leader changes of three members while 1,000 watched objects change. A fifth of the\n"
            + "objects have 80 KB, and the others 2 KB. Sampan and etcd run at the same time.")
        {
            seconds, rate, history, busy, others,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            string?[] programs = [Programs.Sampan, .. parsed.GetValue(others) ?? [], Programs.Etcd];
            var runs = programs.OfType<string>()
                .Select((program, i) => new ChurnRun(program, i, parsed.GetValue(rate), parsed.GetValue(history)))
                .ToList();
            try
            {
                await Task.WhenAll(runs.Select(run => run.ReadyAsync(cancellation)));
                await LoadAsync(runs, parsed.GetValue(seconds), parsed.GetValue(busy), cancellation);
                var rows = await Task.WhenAll(runs.Select(run => run.RowAsync(cancellation)));
                await Console.Out.WriteLineAsync(string.Join('\n', [ChurnRun.Head, .. rows]), cancellation);
            }
            finally
            {
                runs.ForEach(run => run.Dispose());
            }
        });
        return command;
    }

    private static async Task LoadAsync(List<ChurnRun> runs, int seconds, int busy, CancellationToken cancellation)
    {
        if (busy > 0)
        {
            // On Linux, each thread has its own priority. New threads inherit it.
            using var renice = Process.Start(new ProcessStartInfo(
                "renice", ["-n", "19", "-p", .. runs.SelectMany(run => run.ThreadIds).Select(id => $"{id}")])
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
            });
            await (renice?.StandardOutput.ReadToEndAsync(cancellation) ?? Task.CompletedTask);
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        end.CancelAfter(TimeSpan.FromSeconds(seconds));
        var ended = end.Token;
        for (var loop = 0; loop < busy; loop++)
        {
            new Thread(() =>
            {
                while (!ended.IsCancellationRequested)
                {
                    // The loop must not yield its core.
                }
            })
            { IsBackground = true }.Start();
        }

        await Task.WhenAll(runs.Select(run => run.LoadAsync(ended)));
    }

    private static Option<int> Number(string name, int value, string description) =>
        new(name) { Description = description, DefaultValueFactory = _ => value };
}
