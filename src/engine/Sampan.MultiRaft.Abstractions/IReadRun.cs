namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// The reads of many callers, which share one request. Each call of its <c>Read</c> runs only the next
/// one, so that the worker can turn to other groups between them.
/// </summary>
internal interface IReadRun : IStateReader
{
    /// <summary>The number of all its reads. Each counts as a request of the store.</summary>
    int Count { get; }

    /// <summary>Whether a read has not run yet.</summary>
    bool HasMore { get; }

    /// <summary>Passes the answers so far to a queue of completions, when the worker leaves the run.</summary>
    void Deliver();
}
