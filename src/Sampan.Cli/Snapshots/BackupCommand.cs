using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Io;
using Sampan.Server;

namespace Sampan.Cli.Snapshots;

/// <summary><c>sampan backup</c>: saves, checks and restores one file with the data of a cluster.</summary>
internal static class BackupCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create() => new ExplainedCommand(
        "backup",
        "Backs up and restores a whole cluster.",
        """
        One file holds the etcd keys and users, the key-value store with its rules, and
        the topics with their messages and consumer offsets. All keys, messages and
        offsets are from one point in time.

        Examples:
          sampan backup save cluster.backup --endpoints 10.0.0.1:2379
          sampan backup status cluster.backup
          sampan backup restore cluster.backup --config-file /etc/sampan/sampan.yaml \
            --initial-cluster-token dec-29-1400
        """)
    {
        BackupSaveCommand.Create(), CreateStatus(), SnapshotRestoreCommand.Create(isBackup: true),
    };

    /// <summary>Creates the argument for the file.</summary>
    public static Argument<string> File() => new("FILE") { Description = "The backup file, or - for a pipe." };

    private static ExplainedCommand CreateStatus()
    {
        var file = File();
        var command = new ExplainedCommand(
            "status",
            "Checks a backup file and shows what it contains.",
            """
            Reads the whole file, as a restore does. The exit code is 1 if the file cannot
            be restored.

            Example:
              sampan backup status cluster.backup
            """)
        {
            file,
        };
        command.SetAction(async (parsed, stop) =>
        {
            var (path, console) = (parsed.GetValue(file) ?? string.Empty, parsed.InvocationConfiguration);
            var failure = await BackupPipes.UseAsync(path, read => Show(path, read, console.Output), stop);
            return failure is not null
                ? await Running.FailAsync(console, failure)
                : 0;
        });
        return command;
    }

    private static void Show(string given, string path, TextWriter output)
    {
        var backup = BackupContents.Read(new OsFileSystem(), path);
        var (regions, keys, revision) = backup.KeyValues;
        var table = Printing.Table("backup", string.Empty);
        table.AddTexts("file", given);
        table.AddTexts("time", backup.Time.ToString("u", CultureInfo.InvariantCulture));
        table.AddTexts("size", Amounts.Bytes(new FileInfo(path).Length));
        table.AddTexts("checksum", "correct");
        Add("key-value keys", keys);
        Add("key-value revision", (long)revision);
        Add("regions", regions);
        Add("rules", backup.Rules);
        if (backup.Etcd is { } etcd)
        {
            Add("etcd keys", etcd.Keys);
            Add("etcd revision", etcd.Revision);
            Add("users", etcd.Users);
            Add("topics", backup.Topics);
            Add("messages", backup.Queue.Messages);
            Add("consumer groups", backup.Queue.Groups);
        }

        Printing.Console(output).Write(table);
        foreach (var note in backup.Notes)
        {
            output.WriteLine(PlainText.Line(note));
        }

        void Add(string name, long number) => table.AddTexts(name, number.ToString(CultureInfo.InvariantCulture));
    }
}
