using System.Security.Cryptography;
using System.Text;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Storage.Recovery;
using Sampan.Store;

namespace Sampan.Backups;

/// <summary>
/// The names of restored clusters. They depend on the backups, so stores of the former cluster and stores with other
/// backups are refused.
/// </summary>
internal static class RestoredCluster
{
    private const string Mark = "-restored-";
    private const int HashLength = 8;

    /// <summary>The name of a cluster that was restored from these data. The former name may be one itself.</summary>
    public static string NameOf(string former, byte[] data) =>
        $"{(IsRestored(former) ? former[..^(Mark.Length + HashLength)] : former)}{Mark}"
        + Convert.ToHexStringLower(SHA256.HashData(data))[..HashLength];

    /// <summary>
    /// Throws a <see cref="SampanException"/> if a start would begin another cluster: with restored data under
    /// another name, or without data as a founder of a restored cluster, where the others begin with data.
    /// </summary>
    public static void Check(SampanOptions options, IFileSystem files)
    {
        var cluster = options.Cluster.Trim();
        var path = options.FullDataPath;
        if (FirstState.OriginIn(files, path)?.TrimEnd() is { } restored
            && !string.Equals(restored, cluster, StringComparison.Ordinal))
        {
            throw new SampanException(
                $"Cluster is \"{cluster}\"; it must be \"{restored}\", because {path} was restored from backups.");
        }

        if (IsRestored(cluster) && !StoreBuilder.HasStore(files, path)
            && OptionRules.FoundersOf(options).Contains(options.Store))
        {
            throw new SampanException(
                $"Founders contains store {options.Store}, but {path} has no data. The cluster \"{cluster}\" was "
                + "restored from backups, so restore them here too. For a store that joins later, remove its ID from "
                + "Founders.");
        }
    }

    /// <summary>
    /// Reports a group that would begin empty at the first start after a restore. With
    /// <see cref="SampanOptions.Strict"/>, it throws a <see cref="SampanException"/> before the group is created.
    /// </summary>
    public static void CheckGroups(SampanOptions options, IFileSystem files, StoreHost host)
    {
        var missing = host.FindMissing()
            .Where(group => host.Find(group) is { IsMovable: false } && !host.WasRemoved(group)).ToArray();
        if (missing.Length == 0 || host.Store.HadEntries
            || FirstState.OriginIn(files, options.FullDataPath) is null
            || !OptionRules.FoundersOf(options).Contains(options.Store))
        {
            return;
        }

        var mistake = $"{options.FullDataPath} was restored without a backup of group {string.Join(", ", missing)}. "
            + "Restore all stores again, with the files of all groups.";
        if (options.IsStrictAbout(DefaultCase.RestoreWithoutGroup))
        {
            throw new SampanException($"{mistake} To begin with an empty group, start once with Strict = false.");
        }

        host.Events.OnRemark($"{mistake} Otherwise the group begins empty.");
    }

    private static bool IsRestored(string name) => name.Length > Mark.Length + HashLength
        && name[..^HashLength].EndsWith(Mark, StringComparison.Ordinal);
}
