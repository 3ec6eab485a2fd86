using System.Collections.Concurrent;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>The service with which a test observes and disturbs each <see cref="Stock"/>.</summary>
internal sealed class StockFaults : IServiceProvider
{
    /// <summary>The directories of the states that are not disposed.</summary>
    public ConcurrentDictionary<string, bool> Open { get; } = new(StringComparer.Ordinal);

    public Action<Stock> BeforeCommand { get; set; } = _ => { };

    public Action<Stock> BeforeCommit { get; set; } = _ => { };

    public Action<CancellationToken> DuringCheckpoint { get; set; } = _ => { };

    /// <summary>If it is set, the first checkpoint is saved there, and all checkpoints are copies of it.</summary>
    public string? KeptCheckpoint { get; set; }

    public bool DropsRecords { get; set; }

    public object? GetService(Type serviceType) => serviceType == typeof(StockFaults) ? this : null;
}
