using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Operations;

namespace Sampan.Cli.Services;

/// <summary><c>sampan locks</c>: shows who holds the locks of services, and who waits for them.</summary>
internal static class LocksCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var command = new ExplainedCommand(
            "locks",
            "Shows who holds locks, and who waits for them.",
            """
            It lists the locks that are held now, including those of leader services. The
            token is the holder's fencing token. Works with any etcd v3 server.

            Example:
              sampan locks
            """);
        connection.AddTo(command);
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var locks = await HeldLock.ReadAsync(cluster.Connection, cancellation);
                await ShowAsync(parsed.InvocationConfiguration.Output, locks);
                return 0;
            }));
        return command;
    }

    private static async Task ShowAsync(TextWriter output, List<HeldLock> locks)
    {
        if (locks.Count == 0)
        {
            await Running.WriteLineAsync(output, "No lock is held.");
            return;
        }

        var table = Printing.Table("lock", "holder", "token", "waiting");
        foreach (var held in locks)
        {
            table.AddTexts(held.Name, held.Holder, $"{held.Token}", string.Join(", ", held.Waiting));
        }

        Printing.Console(output).Write(table);
    }
}
