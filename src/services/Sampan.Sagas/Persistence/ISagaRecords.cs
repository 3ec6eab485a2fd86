using Sampan.Records;

namespace Sampan.Persistence;

/// <summary>The sagas with one name. The methods throw an <see cref="EtcdException"/>. Any thread.</summary>
internal interface ISagaRecords
{
    /// <summary>The name and its root.</summary>
    SagaKeys Keys { get; }

    /// <summary>Reads a saga.</summary>
    Task<FoundSaga> ReadAsync(string id, CancellationToken stop);

    /// <summary>Writes a record, and returns its revision; null if the key has changed since it was read.</summary>
    Task<ulong?> TryWriteAsync(FoundSaga before, SagaRecord next, CancellationToken stop);

    /// <summary>Returns the sagas whose IDs begin with a text that ends with an <c>@</c>.</summary>
    Task<IReadOnlyList<FoundSaga>> ReadOfTenantsAsync(string prefix, CancellationToken stop);

    /// <summary>Returns a page of a list. The position is null for the first page.</summary>
    Task<FoundPage> ListAsync(SagaSelection selection, string? position, int count, CancellationToken stop);

    /// <summary>Returns a page of the sagas whose IDs begin with a text.</summary>
    Task<FoundPage> SearchAsync(string prefix, string? position, int count, CancellationToken stop);

    /// <summary>Counts the unfinished sagas.</summary>
    Task<long> CountOpenAsync(CancellationToken stop);

    /// <summary>Counts the sagas that have finished since a time.</summary>
    Task<long> CountFinishedAsync(DateTimeOffset since, CancellationToken stop);

    /// <summary>Whether an instance of the application is running.</summary>
    Task<bool> HasInstanceAsync(CancellationToken stop);
}
