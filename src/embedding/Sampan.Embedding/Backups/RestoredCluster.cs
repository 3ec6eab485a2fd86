using System.Security.Cryptography;
using System.Text;
using Sampan.Composition;
using Sampan.Guarding;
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
    /// Throws a <see cref="SampanException"/> if a group of the application would begin empty at the first start after
    /// a restore, unless the operator accepts that for this build. The key-value store has a backup of its own, so a
    /// restore without it is only reported.
    /// </summary>
    public static void CheckGroups(SampanOptions options, IFileSystem files, StoreHost host, uint build)
    {
        var path = options.FullDataPath;
        var missing = host.FindMissing()
            .Where(group => host.Find(group) is { IsMovable: false } && !host.WasRemoved(group)).ToArray();
        if (missing.Length == 0 || host.Store.HadEntries || FirstState.OriginIn(files, path) is null
            || !OptionRules.FoundersOf(options).Contains(options.Store))
        {
            return;
        }

        var declared = Array.FindAll(missing, group => host.Find(group) is { IsOfApplication: true });
        if (declared.Length > 0)
        {
            var lack = $"{path} was restored without a backup of group {string.Join(", ", declared)}";
            if (!BuildId.IsAccepted(build, options))
            {
                throw new SampanException(
                    $"{lack}. Restore all stores again, with the files of all groups. If the backups are older than "
                    + $"the group, or to begin with an empty group, {BuildId.HowToAccept(build)} on all stores.");
            }

            host.Events.OnRemark($"{lack}, so the group begins empty.");
        }

        if (missing.Length > declared.Length)
        {
            host.Events.OnRemark(
                $"{path} was restored without a backup of the key-value store, so the key-value store begins empty. "
                + "If you have that file, restore all stores again, with all files.");
        }
    }

    private static bool IsRestored(string name) => name.Length > Mark.Length + HashLength
        && name[..^HashLength].EndsWith(Mark, StringComparison.Ordinal);
}
