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
    private const int AttemptsMax = 3, KeptMax = 10_000;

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
            Description = "Saves all messages and consumer offsets. With --messages=false, the backup has only "
                + "delayed messages and dead letters.",
            DefaultValueFactory = _ => true,
        };
        var keep = KeepOption();
        var command = new ExplainedCommand(
            "save",
            "Saves a backup of a running cluster.",
            """
            Writes to the key-value store wait for a second at most. An existing FILE is
            replaced only after the new backup is complete. If the cluster requires a user,
            that user must have the role root.

            Examples:
              sampan backup save cluster.backup --alarm-after 26h --keep 7
              sampan backup save - | gzip > cluster.backup.gz
            """)
        {
            file, messages, alarm, keep,
        };
        connection.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (path, console) = (parsed.GetValue(file) ?? string.Empty, parsed.InvocationConfiguration);
            if (path is BackupPipes.Name && (parsed.GetValue(keep) is not null || !Console.IsOutputRedirected))
            {
                var mistake = parsed.GetValue(keep) is null ? BackupPipes.NoPipe : "--keep needs a FILE other than -.";
                return await Running.FailAsync(console, mistake);
            }

            var savesMessages = parsed.GetValue(messages);
            var needsMessages = savesMessages && parsed.GetResult(messages) is { Implicit: false };
            var save = new Request(path, savesMessages, needsMessages, parsed.GetValue(keep));
            var code = await connection.RunClientAsync(
                parsed, client => SaveAsync(client, save, console, cancellation));
            if (parsed.GetValue(alarm) is not { } limit)
            {
                return code;
            }

            var reported = await connection
                .RunAsync(parsed, cluster => ReportAsync(cluster.Connection, code == 0, save.Omissions, limit));
            return reported == 0 || code != 0 ? code : await Running.FailAsync(
                console, "The backup is saved, but --alarm-after had no effect. It needs members of `sampan server`.");
        });
        return command;
    }

    private static Option<int?> KeepOption() => new("--keep")
    {
        Description = "Adds the time to the name of FILE, and keeps only this many such files.",
        HelpName = "number",
        CustomParser = parsed => Numbers.Parse<int>(parsed, "--keep", (1, KeptMax)),
    };

    private static async Task<int> SaveAsync(
        SampanClient client, Request save, InvocationConfiguration console, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            string reason;
            try
            {
                await (save.Path is BackupPipes.Name
                    ? PipeAsync(client, save, console.Error, cancellation)
                    : WriteFileAsync(client, save, console.Output, cancellation));
                foreach (var omission in save.Omissions)
                {
                    await Running.WriteLineAsync(console.Error, $"Warning: the backup lacks messages of {omission}.");
                }

                return 0;
            }
            catch (RaftException failure)
                when (failure.Code == RaftErrorCode.ConnectionLost && attempt < AttemptsMax && !save.HasPiped)
            {
                // The member has stopped, so another one begins again.
                continue;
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

            return await Running.FailAsync(console, reason);
        }
    }

    private static async Task WriteFileAsync(
        SampanClient client, Request save, TextWriter output, CancellationToken cancellation)
    {
        var (path, note) = (save.Path, "It has the key-value store, but no other groups.");
        if (save.Kept is not null)
        {
            path = Directory.Exists(path)
                ? throw new IOException($"{path} is a directory; name a file.")
                : DatedBackups.PathOf(path, Durations.Now);
            DatedBackups.DeleteParts(save.Path);
        }

        await BackupArchive.SaveAsync(
            new OsFileSystem(),
            Path.GetFullPath(path),
            write => ReceiveAsync(client, save.HasMessages, write, cancellation),
            backup =>
            {
                var messages = new SavedMessages(backup);
                save.Check(messages.HasAll, messages.Omissions ?? []);
                note = backup.Find(ArchiveRecordKind.Etcd) is null ? note : messages.Describe()[0];
            });
        await Running.WriteLineAsync(output, $"Saved {path}: {Amounts.Bytes(new FileInfo(path).Length)}. {note}");
        if (save.Kept is { } kept)
        {
            DatedBackups.Trim(save.Path, path, kept);
            await Running.WriteLineAsync(output, DatedBackups.Describe(save.Path));
        }
    }

    private static async Task PipeAsync(SampanClient client, Request save, TextWriter error, CancellationToken stop)
    {
        await using var stream = BackupPipes.OpenOutput();
        using var backup = new BackupOutput(stream);
        await ReceiveAsync(client, save.HasMessages, WriteAsync, stop);
        save.Check(backup.HasAllMessages, backup.Omissions);
        await backup.CompleteAsync(stop);
        var note = backup.HasAllMessages ? null : " It lacks ordinary messages and consumer offsets.";
        await Running.WriteLineAsync(error, $"Wrote {Amounts.Bytes(backup.LengthBytes)} to standard output.{note}");

        Task WriteAsync(ReadOnlyMemory<byte> part)
        {
            save.HasPiped = true;
            return backup.WriteAsync(part, stop);
        }
    }

    private static async Task ReceiveAsync(
        SampanClient client, bool hasMessages, Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellation)
    {
        using var silence = new CancellationTokenSource(_silenceMax, new BootTimeProvider());
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation);
        var parts = client.Group(0).ReadClusterAsync(hasMessages, either.Token);
        await foreach (var part in parts)
        {
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
            await write(part);
            silence.CancelAfter(_silenceMax);
        }
    }

    // This also runs after the command was interrupted.
    private static async Task<int> ReportAsync(
        EtcdConnection cluster, bool hasSucceeded, string[] omissions, TimeSpan limit)
    {
        var alarms = new ClusterAlarms(cluster);
        if (!hasSucceeded)
        {
            var text = $"`sampan backup save` has failed on {Environment.MachineName}. Its output has the reason.";
            await alarms.RaiseAsync(BackupContents.Alarm, text, Failed);
            return 0;
        }

        // Without the key, a cluster with several members would expect its first backup.
        var end = limit == TimeSpan.Zero ? DateTimeOffset.MaxValue : Durations.Now + limit;
        var due = end.ToString("u", CultureInfo.InvariantCulture);
        var known = await cluster.ReadAsync(EtcdRange.Key(BackupContents.DueKey), default);
        var revision = known.Find(BackupContents.DueKey)?.ModRevision ?? 0;

        // If the revision has changed, another backup has just set the time.
        var change = new EtcdTransaction().Put(BackupContents.DueKey, due, revision);
        await cluster.WriteAsync(change, CancellationToken.None);
        await alarms.EndAllAsync(BackupContents.Alarm);
        if (omissions is [var omission, ..])
        {
            await alarms.RaiseAsync(BackupContents.Alarm, $"The last backup lacks messages of {omission}.", Failed);
        }

        return 0;
    }

    // An embedded store has no messages, so only the option itself needs them.
    private sealed record Request(string Path, bool HasMessages, bool NeedsMessages, int? Kept)
    {
        // Bytes in a pipe cannot be taken back, so no other member can begin again.
        public bool HasPiped { get; set; }

        public string[] Omissions { get; private set; } = [];

        // Runs before the new backup is completed.
        public void Check(bool hasAllMessages, string[] omissions) => Omissions = hasAllMessages || !NeedsMessages
            ? omissions
            : throw new NotSupportedException("An embedded store has no messages. Omit --messages.");
    }
}
