using System.Globalization;
using System.Text;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Backups;
using Sampan.Storage.Identity;
using Sampan.Storage.Recovery;
using Sampan.Store;

namespace Sampan.Backups;

/// <summary>
/// Creates the data directory of a store whose groups begin with the states of backups. The stores that are restored
/// from the same backups, with the same settings, form a new cluster.
/// </summary>
internal sealed record StoreRestore
{
    /// <summary>More than a group writes between a backup and its loss.</summary>
    public const uint DefaultRaise = 1_000_000_000;

    /// <summary>The store and its directory, and the former name of the cluster.</summary>
    public required SampanOptions Options { get; init; }

    /// <summary>The backups, each of another group.</summary>
    public required IReadOnlyList<string> Paths { get; init; }

    /// <summary>The only group that the backups may have; 0 for any.</summary>
    public GroupId Only { get; init; }

    /// <summary>The groups of a backup of the key-value store, and the hash of that file.</summary>
    public (FirstGroup[] Groups, byte[] Hash) KeyValues { get; init; } = ([], []);

    /// <summary>By how much terms and positions are raised.</summary>
    public uint RaisedBy { get; init; } = DefaultRaise;

    /// <summary>
    /// Writes the directory. Throws <see cref="StoreRefusedException"/> if it is not empty,
    /// <see cref="StorageDamagedException"/> for a damaged backup, <see cref="SampanException"/> if the backups do not
    /// fit the store or each other, and <see cref="ArgumentException"/> for a wrong setting. Then nothing is changed.
    /// </summary>
    public RestoredStore Run(StoreEnvironment environment)
    {
        var files = environment.Files;
        Options.Validate();
        FirstState.RequireEmpty(files, Options.FullDataPath);
        var backups = Open(files, Paths);
        if (Only.Value != 0 && Array.Find(backups, backup => backup.Group != Only) is { } other)
        {
            throw new SampanException(
                $"{other.Path} is a backup of group {other.Group}, not {Only}. Name the right file, or omit the "
                + "group.");
        }

        var groups = backups
            .Select(backup => Continue(backup, StoreHost.VotersOn(FoundersOf(backup)), RaisedBy, environment.Time))
            .Concat(KeyValues.Groups)
            .ToArray();
        if (groups.CountBy(group => group.Group).Any(count => count.Value > 1))
        {
            throw new SampanException("The backup of the key-value store has all its groups. Omit their other files.");
        }

        var own = Array.FindAll(groups, group => StoresOf(group).Contains(Options.Store));
        if (own.Length == 0)
        {
            throw new SampanException(
                $"None of the backups contains a group of store {Options.Store}. They contain groups of the stores "
                + $"{string.Join(", ", groups.SelectMany(StoresOf).Distinct().Order())}. Name one of them, or all "
                + "founders of the new cluster.");
        }

        var cluster = RestoredCluster.NameOf(Options.Cluster.Trim(), Describe(backups, groups));
        var settings = Options with { Cluster = cluster, GroupsMax = Math.Max(Options.GroupsMax, own.Length) };
        var host = environment.Fit(EmbeddedSettings.Of(settings, environment));
        DataParents.Create(files, host.DataPath);
        new FirstState(files, host.DataPath)
        {
            Identity = new StoreIdentity
            {
                ClusterId = host.Store.ClusterId,
                Store = host.Store.Store,
                Incarnation = host.Store.Incarnation,
            },
            SegmentBytes = host.SegmentBytes,
            Origin = Encoding.UTF8.GetBytes($"{cluster}\n"),
        }.Write(own);
        return new RestoredStore(
            cluster,
            host.DataPath,
            [.. own.Select(group => group.Group)],
            [.. own.SelectMany(StoresOf).Distinct().Except([Options.Store]).Order()]);
    }

    /// <summary>Opens backups, by ascending group. Throws as <see cref="Run"/>.</summary>
    public static BackupFile[] Open(IFileSystem files, IEnumerable<string> paths)
    {
        var backups = new SortedDictionary<GroupId, BackupFile>();
        foreach (var path in paths)
        {
            var backup = BackupFile.Open(files, path);
            if (!backups.TryAdd(backup.Group, backup))
            {
                throw new SampanException(
                    $"{backups[backup.Group].Path} and {path} are both backups of group {backup.Group}. Name only one "
                    + "of them.");
            }
        }

        return [.. backups.Values];
    }

    /// <summary>Returns the group of a backup, whose terms continue at the current time or above.</summary>
    public static FirstGroup Continue(BackupFile backup, Configuration members, ulong raisedBy, TimeProvider time) =>
        FirstGroup.From(
            backup,
            members,
            new LogId(KeepsTerm(backup, raisedBy) ? 0 : raisedBy, raisedBy),
            time.GetUtcNow().UtcTicks);

    // The default would move the term of a cluster that was restored before ahead of the clock.
    private static bool KeepsTerm(BackupFile backup, ulong raisedBy) =>
        raisedBy == DefaultRaise && backup.Meta.Last.Term >= ClockNumbers.TermMin;

    private static IEnumerable<ulong> StoresOf(FirstGroup group) =>
        group.Members.Members.ToArray().Select(member => member.Store.Value);

    // Without other settings, the group gets voters on the same stores as before.
    private IEnumerable<ulong> FoundersOf(BackupFile backup)
    {
        var members = backup.Meta.Configuration.Configuration;
        return Options.Founders.Count > 0
            ? Options.Founders
            : members.Members.ToArray()
                .Where(member => members.IsIncomingVoter(member.Replica))
                .Select(member => member.Store.Value);
    }

    // Stores for which any of this differs must refuse each other.
    private byte[] Describe(BackupFile[] backups, FirstGroup[] groups) =>
    [
        .. backups.SelectMany(backup => backup.Manifest.ToArray()),
        .. KeyValues.Hash,
        .. Encoding.ASCII.GetBytes(string.Join(' ', groups.Select(group => string.Join(',', StoresOf(group))))),
        .. Encoding.ASCII.GetBytes(RaisedBy.ToString(CultureInfo.InvariantCulture)),
        .. Array.Exists(backups, backup => KeepsTerm(backup, RaisedBy)) ? " clock"u8 : [],
    ];
}
