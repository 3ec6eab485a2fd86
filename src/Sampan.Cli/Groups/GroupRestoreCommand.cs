using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Sampan.Backups;
using Sampan.Cli.Commands;
using Sampan.Io;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Regions.Backups;

namespace Sampan.Cli.Groups;

/// <summary><c>sampan group restore</c>: creates a store whose groups begin with the states of backups.</summary>
internal sealed class GroupRestoreCommand
{
    private static readonly SampanOptions _defaults = new();

    private readonly Argument<string[]> _files = new("FILE")
    {
        Description = "The backups: a file for each group or a directory of them, and one for the key-value store.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<ulong> _store = new("--store")
    {
        Description = "The ID of the store (setting Store).",
        HelpName = "id",
        DefaultValueFactory = _ => _defaults.Store,
        CustomParser = parsed => ParseIds(parsed, "--store", "a number above 0").FirstOrDefault(),
    };

    private readonly Option<string> _path = new("--data-path")
    {
        Description = "The store's data directory (setting DataPath).",
        HelpName = "path",
        DefaultValueFactory = _ => _defaults.DataPath,
    };

    private readonly Option<ulong[]> _founders = new("--founders")
    {
        Description = "The store IDs of the new cluster. [default: the stores that held the group]",
        HelpName = "id,id",
        CustomParser = parsed => ParseIds(parsed, "--founders", "store IDs like 1,2,3"),
    };

    private readonly Option<string> _cluster = new("--cluster")
    {
        Description = "The name of the old cluster (setting Cluster).",
        HelpName = "name",
        DefaultValueFactory = _ => _defaults.Cluster,
    };

    private readonly Option<int> _bump = Numbers.Option(
        "--bump",
        "Raises terms and log positions by this number. Terms also rise to the current time in milliseconds.",
        (int)StoreRestore.DefaultRaise,
        (1, int.MaxValue));

    /// <summary>Creates the command. If a group is given, it accepts only the backup of this one.</summary>
    public Command Create(Argument<ulong> group)
    {
        var command = new ExplainedCommand(
            "restore",
            "Creates the data directory of a store from backups.",
            """
            Run this command once for each store of the new cluster, with the same files and
            the same options, except for --store and --data-path. It prints the name of the
            new cluster; use that name as the setting Cluster of every store.

            Without GROUP, it restores the groups of all files. Groups without a backup
            start empty. The data directory must be empty, and is unchanged if the command
            fails. The command does not connect to a store, so it needs no --endpoints.

            Example:
              sampan group restore counter.backup --store 1 --data-path sampan-data/1
            """)
        {
            _files, _store, _path, _founders, _cluster, _bump,
        };
        command.OptionalArgument = group;
        command.SetAction((parsed, _) => RunAsync(
            new StoreRestore
            {
                Options = new SampanOptions
                {
                    Cluster = parsed.GetValue(_cluster) ?? string.Empty,
                    Store = parsed.GetValue(_store),
                    Founders = parsed.GetValue(_founders) ?? [],
                    DataPath = parsed.GetValue(_path) ?? string.Empty,
                },
                Paths = parsed.GetValue(_files) ?? [],
                Only = new GroupId(parsed.GetValue(group)),
                RaisedBy = (uint)parsed.GetValue(_bump),
            },
            parsed));
        return command;
    }

    private static async Task<int> RunAsync(StoreRestore restore, ParseResult parsed)
    {
        // Scripts can pass the same options to all commands of `sampan group`, so these options are not an error.
        var console = parsed.InvocationConfiguration;
        var inherited = parsed.CommandResult.Command.Parents.OfType<Command>().SelectMany(parent => parent.Options);
        foreach (var option in inherited.Where(option => parsed.GetResult(option) is { Implicit: false }))
        {
            await Running.WriteLineAsync(
                console.Error, $"{Running.Prefix}warning: {option.Name} has no effect; `restore` does not connect.");
        }

        RestoredStore? done = null;
        var failure = DirectoryFailures.Of(restore.Options.DataPath, () => done = Restore(restore));
        if (done is null)
        {
            return await Running.FailAsync(console, failure ?? string.Empty);
        }

        await console.Output.WriteLineAsync(
            $"Restored {done.Path}: store {restore.Options.Store} with {Describe(done.Groups)}.");
        if (done.Others.Count > 0)
        {
            await console.Output.WriteLineAsync(
                $"Restore the same files for the stores {string.Join(", ", done.Others)}.");
        }

        await console.Output.WriteLineAsync(
            $"Then start the application with the setting Cluster = {done.Cluster}");
        return 0;
    }

    private static RestoredStore Restore(StoreRestore restore)
    {
        var files = new OsFileSystem();
        restore = restore with { Paths = [.. restore.Paths.SelectMany(path => FilesAt(files, path))] };
        string[] archives = [.. restore.Paths.Where(path => BackupArchive.IsOne(files, path))];
        if (archives is not [var keys, .. var further])
        {
            return restore.Run(new() { Files = files });
        }

        if (further.Length > 0)
        {
            throw new SampanException($"{keys} and {further[0]} both have a key-value store. Name only one of them");
        }

        using var backup = new BackupArchive(files, keys);
        var problem = backup.Find(ArchiveRecordKind.Etcd) is not null ? "`sampan server`. Use `sampan backup restore`"
            : restore.Only != default ? "a key-value store. Omit GROUP"
            : restore.Options.Founders.Count == 0
                ? "a key-value store. Name the stores of the new cluster, such as --founders 1,2,3"
            : null;
        var groups = problem is null
            ? new RestoredGroups(backup, restore.Options.Founders, restore.RaisedBy)
            : throw new SampanException($"{keys} is a backup of {problem}");
        string[] others = [.. restore.Paths.Where(path => !string.Equals(path, keys, StringComparison.Ordinal))];
        return (restore with { Paths = others, KeyValues = ([.. groups.Plan([])], backup.Hash) })
            .Run(new() { Files = files });
    }

    private static string[] FilesAt(OsFileSystem files, string path)
    {
        if (!files.DirectoryExists(path))
        {
            return [path];
        }

        var names = files.List(path).Where(name => name.EndsWith(GroupSaveCommand.Extension, StringComparison.Ordinal));
        string[] paths = [.. names.Select(name => Path.Combine(path, name))];
        return paths.Length > 0
            ? paths
            : throw new SampanException($"{path} is a directory without {GroupSaveCommand.Extension} files");
    }

    private static string Describe(IReadOnlyList<GroupId> all)
    {
        var isKeys = all.Contains(RegionNumber.Placement) && all.Any(group => RegionNumber.Of(group) > 0);
        var own = all.Where(group => !isKeys || group.CompareTo(RegionNumber.Placement) < 0).ToArray();
        var groups = $"the group{(own.Length > 1 ? "s" : "")} {string.Join(", ", own)}";
        return !isKeys ? groups : own.Length == 0 ? "the key-value store" : $"the key-value store and {groups}";
    }

    private static ulong[] ParseIds(ArgumentResult parsed, string option, string allowed)
    {
        var text = parsed.Tokens[^1].Value;
        var parts = text.Split(',');
        if (!Array.TrueForAll(parts, part => Ids.TryParse(part, out _)))
        {
            parsed.AddError($"{option} is '{text}'; it must be {allowed}.");
            return [];
        }

        return [.. parts.Select(part => ulong.Parse(part, CultureInfo.InvariantCulture)).Distinct()];
    }
}
