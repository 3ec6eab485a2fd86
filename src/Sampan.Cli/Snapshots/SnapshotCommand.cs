using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Etcd.Machine.Backup;
using Sampan.Io;

namespace Sampan.Cli.Snapshots;

/// <summary><c>sampan snapshot</c>: saves, checks and restores the data of a cluster.</summary>
internal static class SnapshotCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create() => new ExplainedCommand(
        "snapshot",
        "Backs up and restores the etcd keys of a cluster.",
        """
        Snapshots use etcd's format, so you can restore a snapshot of etcd in Sampan and
        the other way around. A snapshot does not contain the key-value store; back that
        up with `sampan backup`. The same applies to the message queue.

        Examples:
          sampan snapshot save backup.db --endpoints 10.0.0.1:2379
          sampan snapshot status backup.db
          sampan snapshot restore backup.db --config-file /etc/sampan/sampan.yaml \
            --initial-cluster-token dec-29-1400
        """)
    {
        SnapshotSaveCommand.Create(), CreateStatus(), SnapshotRestoreCommand.Create(),
    };

    /// <summary>Creates the argument for the file.</summary>
    public static Argument<string> File() => new("FILE") { Description = "The snapshot file." };

    /// <summary>Creates the option for files without a checksum.</summary>
    public static Option<bool> SkipHashCheck() => new("--skip-hash-check")
    {
        Description = "Accepts a file without a checksum, such as a copy of etcd's member/snap/db.",
    };

    private static ExplainedCommand CreateStatus()
    {
        var file = File();
        var isTrusted = SkipHashCheck();
        var command = new ExplainedCommand(
            "status",
            "Checks a snapshot file and shows what it contains.",
            """
            Reads the whole file, as a restore does. The exit code is 1 if the file cannot
            be restored.

            Example:
              sampan snapshot status backup.db
            """)
        {
            file, isTrusted,
        };
        command.SetAction(async (parsed, _) =>
        {
            var path = parsed.GetValue(file) ?? string.Empty;
            var failure = DirectoryFailures.Of(path, () =>
            {
                using var snapshot = EtcdSnapshotFile.Open(new OsFileSystem(), path, parsed.GetValue(isTrusted));
                Show(path, snapshot, RestoredState.Read(snapshot), parsed.InvocationConfiguration.Output);
            });
            return failure is null
                ? 0
                : await Running.FailAsync(parsed.InvocationConfiguration, failure);
        });
        return command;
    }

    private static void Show(string path, EtcdSnapshotFile file, RestoredState state, TextWriter output)
    {
        var table = Printing.Table("snapshot", string.Empty);
        table.AddTexts("file", path);
        table.AddTexts("size", Amounts.Bytes(file.LengthBytes));
        table.AddTexts("checksum", file.HasHash ? "correct" : "none");
        table.AddTexts("revision", Number(state.Revision));
        table.AddTexts("keys", Number(state.Keys));
        table.AddTexts("leases", Number(state.Leases));
        table.AddTexts("users", state.IsAuthEnabled ? $"{Number(state.Users)}, needed" : Number(state.Users));
        Printing.Console(output).Write(table);
    }

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
