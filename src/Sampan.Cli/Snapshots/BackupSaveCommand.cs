using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Backups;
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
        var messages = new Option<bool>("--messages")
        {
            Description = "Saves all messages and consumer offsets, not only delayed messages and dead letters.",
        };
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
            file, messages, alarm,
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

            var save = new Request(path, parsed.GetValue(messages));
            var code = await connection.RunClientAsync(parsed, client => SaveAsync(client, save, console, cancellation))
                .ConfigureAwait(false);
            if (parsed.GetValue(alarm) is not { } limit)
            {
                return code;
            }

            var reported = await connection
                .RunAsync(parsed, cluster => ReportAsync(cluster.Connection, code == 0, save.Omission, limit))
                .ConfigureAwait(false);
            return reported == 0 || code != 0 ? code : await Running.FailAsync(
                console, "The backup is saved, but --alarm-after had no effect. It needs members of `sampan server`.")
                .ConfigureAwait(false);
        });
        return command;
    }

    private static async Task<int> SaveAsync(
        SampanClient client, Request save, InvocationConfiguration console, CancellationToken cancellation)
    {
        var path = save.Path;
        for (var attempt = 1; ; attempt++)
        {
            string reason;
            try
            {
                await BackupArchive.SaveAsync(
                    new OsFileSystem(),
                    Path.GetFullPath(path),
                    write => ReceiveAsync(client, save.HasMessages, write, cancellation),
                    save.Check).ConfigureAwait(false);
                await Running.WriteLineAsync(
                    console.Output, $"Saved {path}: {Amounts.Bytes(new FileInfo(path).Length)}. {save.Notes[0]}")
                    .ConfigureAwait(false);
                foreach (var warning in save.Notes.Skip(1))
                {
                    await Running.WriteLineAsync(console.Error, warning).ConfigureAwait(false);
                }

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
            catch (NotSupportedException unable)
            {
                reason = unable.Message;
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
        SampanClient client, bool hasMessages, Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellation)
    {
        using var silence = new CancellationTokenSource(_silenceMax, new BootTimeProvider());
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation);
        var parts = client.Group(0).ReadClusterAsync(hasMessages, either.Token);
        await foreach (var part in parts.ConfigureAwait(false))
        {
            await write(part).ConfigureAwait(false);
            silence.CancelAfter(_silenceMax);
        }
    }

    // This also runs after the command was interrupted.
    private static async Task<int> ReportAsync(
        EtcdConnection cluster, bool hasSucceeded, string? omission, TimeSpan limit)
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
        if (omission is not null)
        {
            await alarms.RaiseAsync(BackupContents.Alarm, $"The last backup lacks messages of {omission}.", Failed)
                .ConfigureAwait(false);
        }

        return 0;
    }

    private sealed record Request(string Path, bool HasMessages)
    {
        public string[] Notes { get; private set; } = ["It has the key-value store, but no other groups."];

        public string? Omission { get; private set; }

        // Runs before the new file replaces the previous one.
        public void Check(BackupArchive backup)
        {
            var messages = new SavedMessages(backup);
            if (HasMessages && !messages.HasAll)
            {
                throw new NotSupportedException(
                    "The member runs an earlier release, or is an embedded store. Upgrade it, or omit --messages.");
            }

            Notes = backup.Find(RecordKind.Etcd) is null ? Notes : messages.Describe();
            Omission = messages.Omissions?.FirstOrDefault();
        }
    }
}
