using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Backups;
using Sampan.Server;

namespace Sampan.Cli.Snapshots;

/// <summary><c>sampan backup save</c>: receives a backup from a member, and reports the outcome as an alarm.</summary>
internal static class BackupSaveCommand
{
    private const string Failed = "failed";
    private const int AttemptsMax = 3;

    private static readonly TimeSpan _silenceMax = TimeSpan.FromMinutes(3);

    /// <summary>Creates the command.</summary>
    public static ExplainedCommand Create()
    {
        var (file, connection) = (BackupCommand.File(), ConnectionOptions.ForKeyValues());
        var alarm = Durations.Option(
            "--alarm-after",
            "Raises an alarm if this backup fails, or if the next one with this option does not succeed within this "
            + "time, such as 26h. With `never`, the cluster expects no further backup. Not for embedded stores.",
            allowsNever: true);
        var command = new ExplainedCommand(
            "save",
            "Saves a backup of a running cluster.",
            """
            Writes to the key-value store wait for a second at most. An existing FILE is
            replaced only after the new backup is complete. If the cluster requires a user,
            that user must have the role root.

            Example:
              sampan backup save cluster.backup --alarm-after 26h
            """)
        {
            file, alarm,
        };
        connection.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (path, console) = (parsed.GetValue(file) ?? string.Empty, parsed.InvocationConfiguration);
            if (path is "-")
            {
                return await Running.FailAsync(console, "FILE is \"-\"; name a file, which can be checked.")
                    .ConfigureAwait(false);
            }

            var code = await connection.RunClientAsync(parsed, client => SaveAsync(client, path, console, cancellation))
                .ConfigureAwait(false);
            if (parsed.GetValue(alarm) is not { } limit)
            {
                return code;
            }

            var reported = await connection
                .RunAsync(parsed, cluster => ReportAsync(cluster.Connection, code == 0, limit)).ConfigureAwait(false);
            return reported == 0 || code != 0 ? code : await Running.FailAsync(
                console, "The backup is saved, but --alarm-after had no effect. It needs members of `sampan server`.")
                .ConfigureAwait(false);
        });
        return command;
    }

    private static async Task<int> SaveAsync(
        SampanClient client, string path, InvocationConfiguration console, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            string reason;
            try
            {
                var hasEtcd = await BackupArchive.SaveAsync(
                    new OsFileSystem(), Path.GetFullPath(path), write => ReceiveAsync(client, write, cancellation))
                    .ConfigureAwait(false);
                var limits = hasEtcd ? BackupCommand.NoMessages : "It has the key-value store, but no other groups.";
                await Running.WriteLineAsync(
                    console.Output, $"Saved {path}: {Amounts.Bytes(new FileInfo(path).Length)}. {limits}")
                    .ConfigureAwait(false);
                return 0;
            }
            catch (RaftException failure) when (failure.Code == RaftErrorCode.ConnectionLost && attempt < AttemptsMax)
            {
                // The member has stopped, so another one begins again.
                continue;
            }
            catch (RaftException failure) when (failure.Code == RaftErrorCode.UnknownGroup)
            {
                reason = "The member runs an earlier release. Use `sampan snapshot save` and `sampan kv export`.";
            }
            catch (StorageDamagedException)
            {
                reason = "The backup was damaged in transit or on this disk.";
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                reason = $"The member has sent nothing for {_silenceMax.TotalMinutes} minutes.";
            }

            return await Running.FailAsync(console, reason).ConfigureAwait(false);
        }
    }

    private static async Task ReceiveAsync(
        SampanClient client, Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellation)
    {
        using var silence = new CancellationTokenSource(_silenceMax, new BootTimeProvider());
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation);
        await foreach (var part in client.Group(0).ReadBackupAsync(either.Token).ConfigureAwait(false))
        {
            await write(part).ConfigureAwait(false);
            silence.CancelAfter(_silenceMax);
        }
    }

    // This also runs after the command was interrupted.
    private static async Task<int> ReportAsync(EtcdConnection cluster, bool hasSucceeded, TimeSpan limit)
    {
        var alarms = new ClusterAlarms(cluster);
        if (!hasSucceeded)
        {
            var text = $"`sampan backup save` has failed on {Environment.MachineName}. Its output has the reason.";
            await alarms.RaiseAsync(BackupContents.Alarm, text, Failed).ConfigureAwait(false);
            return 0;
        }

        var due = (Durations.Now + limit).ToString("u", CultureInfo.InvariantCulture);
        var known = await cluster.ReadAsync(EtcdRange.Key(BackupContents.DueKey), default).ConfigureAwait(false);
        var revision = known.Find(BackupContents.DueKey)?.ModRevision ?? 0;

        // If the revision has changed, another backup has just set the time.
        var change = limit == TimeSpan.Zero
            ? new EtcdTransaction().Delete(BackupContents.DueKey, revision)
            : new EtcdTransaction().Put(BackupContents.DueKey, due, revision);
        await cluster.WriteAsync(change, CancellationToken.None).ConfigureAwait(false);
        await alarms.EndAllAsync(BackupContents.Alarm).ConfigureAwait(false);
        return 0;
    }
}
