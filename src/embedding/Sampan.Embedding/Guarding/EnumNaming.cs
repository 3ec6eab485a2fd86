using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Io;

namespace Sampan.Guarding;

/// <summary>
/// Decides whether a store writes enums as names, which a store of release 0.2 cannot read. A file remembers that the
/// other stores can, so that the first commands of a later version have names too. Any thread.
/// </summary>
internal sealed class EnumNaming(StoreHost host, SampanOptions options, IFileSystem files)
{
    private readonly string _path = Path.Combine(options.FullDataPath, RecordFile.Folder, "enum-names");
    private volatile bool _isOn;

    /// <summary>Whether enums are written as names.</summary>
    public bool IsOn => _isOn;

    /// <summary>Reads the earlier decision, when the data directory is open.</summary>
    public void Open() => _isOn = options.ReleaseDefaults.Has(DefaultCase.EnumNames)
        && (options.Stores.Count <= 1 || files.FileExists(_path));

    /// <summary>
    /// Asks the other stores, until a majority knows the names and no store is of an earlier release.
    /// </summary>
    public async Task AskAsync(CancellationToken stopping)
    {
        if (_isOn || !options.ReleaseDefaults.Has(DefaultCase.EnumNames))
        {
            return;
        }

        var others = (host.Transport?.GetTraffic() ?? []).Select(peer => peer.Store.Value).ToArray();
        var answers = await host.Questions.AskAsync(others, Question.Digest, [], stopping).ConfigureAwait(false);
        _isOn = 2 * (answers.Count + 1) > options.Stores.Count && answers.Values.All(one => one.Length > 0);
        if (_isOn)
        {
            await host.RunBlockingAsync("record-sync", TryRemember).ConfigureAwait(false);
        }
    }

    private bool TryRemember()
    {
        try
        {
            files.CreateDirectory(Path.Combine(options.FullDataPath, RecordFile.Folder));
            files.Open(_path, FileOpenMode.CreateNew).Dispose();
            RecordFile.SyncNames(files, options.FullDataPath);
            return true;
        }
        catch (FileSystemException)
        {
            // The next start asks again.
            return false;
        }
    }
}
