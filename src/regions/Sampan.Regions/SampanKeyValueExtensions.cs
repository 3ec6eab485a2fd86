using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Placement;
using Sampan.Regions;
using Sampan.Regions.Agents;
using Sampan.Regions.Backups;
using Sampan.Routing;

namespace Sampan;

/// <summary>Adds a key-value store to a program with a store.</summary>
public static class SampanKeyValueExtensions
{
    /// <summary>
    /// Adds a replicated key-value store, whose data can be larger than memory. With a host,
    /// <see cref="KeyValueStore"/> is then available by dependency injection; otherwise call <see cref="KeyValues"/>.
    /// </summary>
    /// <param name="groups">The groups of the store.</param>
    /// <param name="configure">Changes the settings.</param>
    public static SampanGroups AddKeyValues(this SampanGroups groups, Action<KeyValueOptions>? configure = null)
    {
        var options = new KeyValueOptions();
        configure?.Invoke(options);
        var store = new RegionStore(options);
        var id = RegionNumber.Placement.Value;
        groups.AddOwn(new TypedRange<PlacementState>(id, id, PlacementCommands.CreateSet(), isDynamic: false)
        {
            OpenChannel = RegionChannel.Open,
        });
        groups.Add(new RegionRange(store));
        var rules = new DeclaredRules([.. options.Rules.Select(rule => rule.ToStored(nameof(configure)))]);
        groups.AddJobs(host =>
            [.. store.DeclareJobs(host, queue: null), new("set rules", stopping => rules.SetAsync(host, stopping))]);
        groups.Registry?.AddService(KeyValues);
        return groups;
    }

    /// <summary>Returns the client of the key-value store. All callers share one object.</summary>
    public static KeyValueStore KeyValues(this SampanStore store)
    {
        // A transaction protects only the reads through its own client.
        return store.Host.Find(RegionNumber.ToGroup(RegionNumber.First))?.Shared is RegionStore regions
            ? regions.EnsureClient(Create)
            : Create();

        KeyValueStore Create() => KeyValues(store.Host, store.Options.RequestTimeout);
    }

    /// <summary>
    /// Saves all keys and rules of the cluster to a file, from one point in time. Writes wait for a second at most. The
    /// command <c>sampan group restore</c> creates new stores from the file. An existing file is replaced only by a
    /// complete one. Throws a <see cref="MultiRaft.Abstractions.RaftException"/> if a region is unavailable, and an
    /// <see cref="IOException"/> if the file cannot be written.
    /// </summary>
    public static Task SaveKeyValuesAsync(
        this SampanStore store, string path, CancellationToken cancellation = default) => BackupArchive.SaveAsync(
        store.Files, Path.GetFullPath(path), receive => store.Host.SendBackupAsync(receive, cancellation));

    /// <summary>Returns the client of <c>sampan server</c>.</summary>
    internal static KeyValueStore KeyValues(StoreHost host, TimeSpan requestTimeout) => new(
        new RegionDirectory(group => RegionChannel.Open(group, host), requestTimeout, host.Time)
        {
            NextRandom = host.NextRandom,
        },
        requestTimeout,
        host.Time)
    {
        Warn = warning => host.Events.OnRemark(warning),
    };
}
