namespace Sampan.Linearizability.Models;

/// <summary>An operation on a queue.</summary>
internal enum QueueAction
{
    /// <summary>Adds an element.</summary>
    Enqueue,

    /// <summary>Removes an element. Only possible while the queue is not empty.</summary>
    Dequeue,
}
