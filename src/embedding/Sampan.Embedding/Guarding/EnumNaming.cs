using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;

namespace Sampan.Guarding;

/// <summary>
/// Begins to write enums as names when the <see cref="FeatureTable"/> allows it. A file remembers that, so that the
/// first commands of a later version have names too. Any thread.
/// </summary>
internal sealed class EnumNaming(StoreHost host, SampanOptions options, IFileSystem files)
{
    private readonly string _path = Path.Combine(options.FullDataPath, RecordFile.Folder, "enum-names");

    /// <summary>Whether enums are written as names. A thread that sees it late writes numbers once more.</summary>
    public bool IsOn { get; private set; }

    /// <summary>Reads the earlier decision, when the data directory is open.</summary>
    public void Open() => IsOn = options.ReleaseDefaults.Has(DefaultCase.EnumNames)
        && (options.Stores.Count <= 1 || files.FileExists(_path));

    /// <summary>Asks the other stores, unless the names have begun.</summary>
    public async Task AskAsync(CancellationToken stopping)
    {
        if (IsOn || !options.ReleaseDefaults.Has(DefaultCase.EnumNames))
        {
            return;
        }

        var stores = StoreHost.VotersOn(host.Peers.Union([options.Store]).Take(Configuration.MembersMax));
        IsOn = await host.Features.FindObstacleAsync(Feature.EnumNames, stores, id => $"{id}", stopping, KnowsAsync)
            .ConfigureAwait(false) is null;
        if (IsOn)
        {
            await host.RunBlockingAsync("record-sync", () => RecordFile.TrySync([], files, options.FullDataPath, _path))
                .ConfigureAwait(false);
        }

        // Release 0.3 reads the names without listing the feature, and it was the first to know this question.
        async Task<bool?> KnowsAsync(StoreId store) =>
            (await host.Questions.AskAsync([store.Value], Question.Digest, [], stopping).ConfigureAwait(false))
            .TryGetValue(store.Value, out var answer) ? answer.Length > 0 : null;
    }
}
