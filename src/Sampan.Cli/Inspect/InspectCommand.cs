using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Io;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;
using Sampan.Storage.Snapshots;
using Spectre.Console;
using Command = System.CommandLine.Command;

namespace Sampan.Cli.Inspect;

/// <summary><c>sampan inspect</c>: shows the data of a stopped store. It changes nothing.</summary>
internal static class InspectCommand
{
    private const int EntriesMax = 1_000_000;

    /// <summary>Creates the command.</summary>
    public static Command Create() => new ExplainedCommand(
        "inspect",
        "Shows what the data directory of a stopped member contains.",
        """
        These commands only read. The exit code is 1 if the data is damaged, or if a
        running member uses the directory.

        Examples:
          sampan inspect store /var/lib/sampan
          sampan inspect log /var/lib/sampan --entries 20
          sampan inspect snapshot /var/lib/sampan
        """)
    {
        CreateStore(), CreateLog(), CreateSnapshot(),
    };

    private static Command CreateStore() => Create(
        "store",
        "Shows the member's identity, log segments and snapshots, with their sizes.",
        (_, files, directory, console) => new StoreView(files, directory, console).Show());

    private static Command CreateLog()
    {
        var entries = Numbers.Option(
            "--entries", "The number of recent entries to show for each group.", 0, (0, EntriesMax));
        var command = Create(
            "log",
            "Shows the log of each group: indexes, terms, hard state, configuration, markers.",
            (parsed, files, directory, console) =>
            {
                var inspector = new LogInspector(files, directory.LogPath, directory.Identity.Incarnation)
                {
                    MustExist = directory.IsComplete,
                };
                using var log = inspector.Open();
                new LogView(log, console).Show((ulong)parsed.GetValue(entries));
                return true;
            });
        command.Add(entries);
        return command;
    }

    private static Command CreateSnapshot() => Create(
        "snapshot",
        "Shows the snapshots: position, files, sizes, and whether their CRCs are correct.",
        (_, files, directory, console) =>
        {
            var snapshots = new SnapshotInspector(files, directory.SnapshotPath).ReadAll();
            using var log = new LogInspector(files, directory.LogPath, directory.Identity.Incarnation)
            {
                MustExist = directory.IsComplete,
            }.Open();
            return SnapshotView.Show(snapshots, log.Groups, console);
        });

    private static Command Create(
        string name, string description, Func<ParseResult, IFileSystem, StoreDirectory, IAnsiConsole, bool> show)
    {
        var path = new Argument<string>("DIR") { Description = "The member's data directory." };
        var command = new Command(name, description) { path };
        command.SetAction(async (parsed, _) =>
        {
            var reason = Show(parsed, parsed.GetValue(path) ?? string.Empty, show);
            if (reason is { Length: > 0 })
            {
                await Running.FailAsync(parsed.InvocationConfiguration, reason);
            }

            return reason is null ? 0 : 1;
        });
        return command;
    }

    // Returns null if there is no problem, else the problem. It returns an empty text if the output shows the problem
    // already.
    private static string? Show(
        ParseResult parsed, string path, Func<ParseResult, IFileSystem, StoreDirectory, IAnsiConsole, bool> show)
    {
        var isSound = true;
        var failure = DirectoryFailures.Of(path, () =>
        {
            var files = new OsFileSystem();
            using var directory = StoreDirectory.OpenForReading(files, path);
            isSound = show(parsed, files, directory, Printing.Console(parsed.InvocationConfiguration.Output));
        });
        return failure ?? (isSound ? null : string.Empty);
    }
}
