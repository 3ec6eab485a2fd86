using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.KeyValues;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Backups;
using Command = System.CommandLine.Command;

namespace Sampan.Cli.Groups;

/// <summary><c>sampan group save</c>: backs up one group of embedded stores, or all of them.</summary>
internal sealed class GroupSaveCommand(GroupTarget target)
{
    /// <summary>The extension of the files in a backup of all groups.</summary>
    public const string Extension = ".backup";

    private readonly OsFileSystem _files = new();
    private readonly LocalOption _local = new();

    private readonly Argument<string> _path = new("PATH")
    {
        Description = "The file to write, or without GROUP a new directory.",
    };

    /// <summary>Creates the command.</summary>
    public Command Create()
    {
        var command = new ExplainedCommand(
            "save",
            "Backs up the group to a file, or all groups to a directory. Does not block writes.",
            """
            An existing file is replaced only after the new one is complete.

            Without GROUP, it writes a file for each group. Name every store in --endpoints,
            because each state comes from a store that has the group. The directory gets its
            name when it is complete.

            Examples:
              sampan group 1 save counter.backup --endpoints 10.0.0.1:8080
              sampan group save monday --endpoints 10.0.0.1:8080,10.0.0.2:8080,10.0.0.3:8080
            """)
        {
            _path, _local,
        };
        command.OptionalArgument = target.Group;
        command.Validators.Add(target.CheckOneOrAll);
        command.SetAction(RunAsync);
        return command;
    }

    private static Task<int> FailAsync(ParseResult parsed, Exception failure) =>
        Running.FailAsync(parsed.InvocationConfiguration, $"{failure.Message.TrimEnd('.')}.");

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        using var client = new SampanClient(target.Connection.ClientOptionsOf(parsed));
        var path = Path.GetFullPath(parsed.GetValue(_path) ?? string.Empty);
        var group = parsed.GetValue(target.Group);
        try
        {
            if (group == 0)
            {
                return await SaveAllAsync(client, Path.TrimEndingDirectorySeparator(path), parsed, cancellation);
            }

            // A store that lags has no newer entries.
            var last = await SaveAsync(client, group, path, parsed, cancellation);
            await Running.WriteLineAsync(
                parsed.InvocationConfiguration.Output,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Saved {path}: group {new GroupId(group)} until its entry of {last:u}."));
            return 0;
        }
        catch (RaftException failure)
        {
            return await FailAsync(parsed, failure);
        }
        catch (FileSystemException failure)
        {
            return await FailAsync(parsed, failure);
        }
        catch (StorageDamagedException failure)
        {
            return await FailAsync(parsed, failure);
        }
        catch (OperationCanceledException)
        {
            return GroupCommand.InterruptedCode;
        }
    }

    private async Task<int> SaveAllAsync(
        SampanClient client, string path, ParseResult parsed, CancellationToken cancellation)
    {
        // The files of an earlier backup would bring deleted groups back.
        var console = parsed.InvocationConfiguration;
        var incomplete = $"{path}.incomplete";
        if (Array.Find([path, incomplete], Path.Exists) is { } taken)
        {
            return await Running.FailAsync(console, $"{taken} exists. A backup of all groups needs a new directory.");
        }

        var listed = await client.Group(0).ListAsync(cancellation);
        _files.CreateDirectory(incomplete);
        var failures = new SortedDictionary<ulong, string>();
        foreach (var group in listed.Groups)
        {
            var file = Path.Combine(incomplete, string.Create(CultureInfo.InvariantCulture, $"{group}{Extension}"));
            try
            {
                await SaveAsync(client, group, file, parsed, cancellation);
            }
            catch (RaftException failure)
            {
                var advice = failure.Code == RaftErrorCode.UnknownGroup ? ". Name every store in --endpoints" : "";
                failures[group] = $"Group {group} is missing: {failure.Message.TrimEnd('.')}{advice}.";
            }
        }

        // A group may have been deleted meanwhile.
        var later = failures.Count > 0 ? await client.Group(0).ListAsync(cancellation) : listed;
        var gaps = failures.Where(one => later.Groups.Contains(one.Key)).Select(one => one.Value)
            .Concat(listed.SilentStores.Union(later.SilentStores).Select(
                store => $"Store {store} does not answer, so groups that no other store has are missing."))
            .ToArray();
        var saved = $"{listed.Groups.Count - failures.Count} of {listed.Groups.Count} groups";
        if (gaps.Length > 0)
        {
            return await Running.FailAsync(console, $"{incomplete} has {saved}, which you can restore. {gaps[0]}");
        }

        _files.Rename(incomplete, path);
        _files.SyncDirectory(Path.GetDirectoryName(path) ?? path);
        var omitted = listed.HasKeyValues ? " It omits the key-value store: run `sampan backup save` too." : "";
        await Running.WriteLineAsync(console.Output, $"Saved {path}: {saved}.{omitted}");
        return 0;
    }

    private async Task<DateTime> SaveAsync(
        SampanClient client, ulong group, string path, ParseResult parsed, CancellationToken cancellation)
    {
        using var backup = new NewBackup(_files, path);
        await foreach (var part in client.Group(group).ReadBackupAsync(_local.Of(parsed), cancellation))
        {
            backup.Write(part.Span);
        }

        return backup.Complete(new GroupId(group));
    }
}
