namespace Sampan.Following;

/// <summary>
/// Existing keys below a prefix. The key <c>/myapp/Payments/Timeout</c> is the value of <c>Payments:Timeout</c>.
/// </summary>
internal sealed class KeysLayer(EtcdConnection connection, string prefix) : ILayer
{
    // With or without a slash at the end, /myapp does not include /myapp2.
    private readonly string _folder = FolderOf(prefix);
    private readonly KeyRangeCache _cache = new(connection, EtcdRange.Prefix(FolderOf(prefix)));

    /// <inheritdoc/>
    public string Name => prefix;

    /// <inheritdoc/>
    public string? Failure => _cache.Failure?.Message;

    /// <inheritdoc/>
    public EtcdException? Refusal => _cache.Failure is { IsTimeout: false } failure ? failure : null;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<LayerValues>> ReadNextAsync(CancellationToken cancellation)
    {
        var update = await _cache.ReadNextAsync(cancellation).ConfigureAwait(false);
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

        // Names differ from keys in that case does not matter. The order makes the result the same in all instances.
        foreach (var key in update.Keys.All.Values.OrderBy(key => key.Key, StringComparer.Ordinal))
        {
            var name = key.Key[_folder.Length..].Trim('/').Replace('/', ':');
            if (name.Length > 0 && RecordReader.HasTextName(key))
            {
                values[name] = key.Text;
            }
        }

        return [new LayerValues(Release: 0, values)];
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<LayerValues>> ReadEarlierAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<LayerValues>>([]);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    private static string FolderOf(string prefix) => prefix.TrimEnd('/') + "/";
}
