using System.CommandLine;
using System.Globalization;
using Sampan.Backups;
using Sampan.Cli.Commands;
using Sampan.Cli.Serving;
using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.Storage.Recovery;

namespace Sampan.Cli.Snapshots;

/// <summary><c>snapshot restore</c> and <c>backup restore</c>: create a member of a new cluster.</summary>
internal static class SnapshotRestoreCommand
{
    private const long BumpMax = 1_000_000_000_000_000;
    private const string Token = "initial-cluster-token";

    private static readonly string[] _names =
        ["name", "data-dir", "initial-cluster", "initial-advertise-peer-urls", Token];

    /// <summary>Creates the command.</summary>
    public static Command Create(bool isBackup = false)
    {
        var file = isBackup ? BackupCommand.File() : SnapshotCommand.File();
        var isTrusted = SnapshotCommand.SkipHashCheck();
        var bump = new Option<long?>("--bump-revision")
        {
            Description = "Raises the revision by this number, instead of to the time. With 0, it is unchanged.",
            HelpName = "number",
            CustomParser = parsed => Numbers.Parse<long>(parsed, "--bump-revision", (0, BumpMax)),
        };
        var config = new Option<string?>("--config-file")
        {
            Description = "The settings file of the member. It supplies the options below.",
            HelpName = "path",
        };
        // `sampan server` has no further groups yet, only programs that add them.
        var groups = new Option<string[]>("--group")
        {
            Description = "A backup of another group, made with `sampan group save`; can be repeated.",
            HelpName = "path",
            Hidden = true,
        };
        var once = new Option<bool>("--once")
        {
            Description = "Does nothing if the directory is already restored, or if the setting initial-cluster-state "
                + "is existing. For a command that runs before each start.",
        };
        Option[] ofSnapshots = [groups, isTrusted];
        var flags = _names.Concat(isBackup ? [QueueSettings.SkipOffsets] : [])
            .ToDictionary(name => name, FlagOf, StringComparer.Ordinal);
        var command = isBackup ? Describe("backup", "cluster.backup") : Describe("snapshot", "backup.db");
        command.Add(file);
        foreach (var option in (Option[])[config, .. flags.Values, bump, .. isBackup ? [once] : ofSnapshots])
        {
            command.Add(option);
        }

        command.SetAction((parsed, stop) =>
        {
            var given = flags
                .Where(flag => parsed.GetValue(flag.Value) is not null)
                .ToDictionary(
                    flag => flag.Key, flag => parsed.GetValue(flag.Value) ?? string.Empty, StringComparer.Ordinal);
            return RunAsync(
                (parsed.GetValue(file) ?? string.Empty, parsed.GetValue(groups) ?? [], isBackup, parsed.GetValue(once)),
                () => Settings.Gather(given, ServerCommand.Variables(), parsed.GetValue(config)),
                parsed.GetValue(bump) ?? MemberRestore.ToClock,
                parsed.GetValue(isTrusted),
                parsed.InvocationConfiguration,
                stop);
        });
        return command;
    }

    private static ExplainedCommand Describe(string kind, string file) => new(
        "restore",
        $"Restores a {kind} into the data directory of a member of a new cluster.",
        $"""
        Run this command once for each member of the new cluster, with the same FILE and
        the same cluster options. Several members need a token that no earlier restore
        has used. Then start the members with the same settings and that token. They
        form a new cluster, which rejects the members of the old cluster even at the
        same addresses. The data directory must be empty, and is unchanged if the
        command fails.

        The revision continues at the time in microseconds, so that none is used twice.
        All earlier revisions are compacted, so that clients notice the restore.
        Open sagas wait for an operator; see `sampan sagas`.

        Examples:
          sampan {kind} restore {file} --config-file /etc/sampan/sampan.yaml \
            --initial-cluster-token dec-29-1400
          sampan {kind} restore {file} --name a --data-dir /var/lib/sampan \
            --initial-cluster-token dec-29-1400 \
            --initial-advertise-peer-urls http://10.0.0.1:2380 \
            --initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
        """);

    private static string RestoreBackup(MemberRestore restore, string path, long bump)
    {
        var (identity, time) = restore.Run(path, bump);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"Restored {restore.Member.DataPath}: member {restore.Member.Self.Name} of the new cluster "
            + $"{identity.ClusterId:x}, with the data of {time:u}.");
    }

    private static string RestoreSnapshot(
        MemberRestore restore, string path, string[] groups, long bump, bool isTrusted)
    {
        using var file = EtcdSnapshotFile.Open(new OsFileSystem(), path, isTrusted);
        var state = RestoredState.Read(file);
        var keys = state.Keys;
        var identity = restore.Run(state, file.Hash, bump, StoreRestore.Open(new OsFileSystem(), groups));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"Restored {restore.Member.DataPath}: member {restore.Member.Self.Name} of the new cluster "
            + $"{identity.ClusterId:x}. Keys: {keys}; revision: {state.Revision}.");
    }

    // Two restores of a file with the same settings have the same IDs, so their members would accept each other.
    private static string? FindReusedToken(Settings settings, InitialMember member)
    {
        if (member.Members.Count > 1 && !IsFlag(settings, Token))
        {
            return $"--{Token} is missing. Choose a token that no earlier restore has used, such as the date and time. "
                + "Pass it to the restore of each member, and put it into their settings.";
        }

        return null;
    }

    private static bool IsFlag(Settings settings, string name) =>
        settings.IsGiven(name) && string.Equals(settings.SourceOf(name), $"--{name}", StringComparison.Ordinal);

    private static Option<string?> FlagOf(string name)
    {
        var setting = Settings.All.Single(one => string.Equals(one.Name, name, StringComparison.Ordinal));
        return new Option<string?>($"--{name}")
        {
            Description = setting.Default.Length > 0 ? $"{setting.Help} [default: {setting.Default}]" : setting.Help,
            HelpName = "value",
        };
    }

    private static async Task<int> RunAsync(
        (string Path, string[] Groups, bool IsBackup, bool IsOnce) from,
        Func<Settings> read,
        long bump,
        bool isTrusted,
        InvocationConfiguration console,
        CancellationToken stop)
    {
        try
        {
            var settings = read();
            var restore = new MemberRestore(new OsFileSystem(), InitialMember.From(settings))
            {
                RequiresSavedMembers = !from.IsOnce && !IsFlag(settings, "initial-cluster"),
                SkippedOffsets = QueueSettings.ReadSkippedOffsets(settings),
            };
            var (done, failure) = (string.Empty, DirectoryFailures.Of(from.Path, restore.Check));

            // A member that has lost its data must get the data of the others, and not that of an old backup.
            if (from.IsOnce && (settings["initial-cluster-state"] is "existing"
                || (failure is not null && FirstState.OriginIn(new OsFileSystem(), restore.Member.DataPath) is { })))
            {
                await console.Output.WriteLineAsync(
                    "Nothing was restored, because this is not the first start.", CancellationToken.None);
                return 0;
            }

            failure ??= from.IsOnce ? null : FindReusedToken(settings, restore.Member);
            failure ??= from.IsBackup
                ? await BackupPipes.UseAsync(from.Path, path => done = RestoreBackup(restore, path, bump), stop)
                : DirectoryFailures.Of(
                    from.Path, () => done = RestoreSnapshot(restore, from.Path, from.Groups, bump, isTrusted));
            if (failure is not null)
            {
                return await Running.FailAsync(console, failure);
            }

            var others = restore.Member.Members.Where(member => member != restore.Member.Self).ToArray();
            await console.Output.WriteLineAsync(done, CancellationToken.None);
            foreach (var note in restore.Notes)
            {
                await Running.WriteLineAsync(console.Output, note);
            }

            await console.Output.WriteLineAsync(
                others.Length == 0
                ? "Start it with the same settings."
                : $"Restore {string.Join(" and ", others.Select(member => member.Name))} from the same file, then "
                    + "start all with the same settings.",
                CancellationToken.None);
            return 0;
        }
        catch (SettingException exception)
        {
            return await Running.FailAsync(console, exception.Message);
        }
    }
}
