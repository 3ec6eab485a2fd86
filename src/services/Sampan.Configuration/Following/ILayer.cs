namespace Sampan.Following;

/// <summary>A part of the configuration. Values of later layers override those of earlier ones.</summary>
internal interface ILayer : IAsyncDisposable
{
    /// <summary>The document or the prefix.</summary>
    string Name { get; }

    /// <summary>Why its values may be out of date; null while they are followed.</summary>
    string? Failure { get; }

    /// <summary>Why the cluster cannot be read, if the reason is more than a late answer.</summary>
    EtcdException? Refusal { get; }

    /// <summary>
    /// Waits for values. They are alternatives: if the first ones are refused, the instance uses the next ones.
    /// </summary>
    Task<IReadOnlyList<LayerValues>> ReadNextAsync(CancellationToken cancellation);

    /// <summary>Reads the releases before the newest one, the last of them first. There can be none.</summary>
    Task<IReadOnlyList<LayerValues>> ReadEarlierAsync(CancellationToken cancellation);
}
