namespace Sampan.Linearizability.Models;

/// <summary>A request to a queue.</summary>
/// <param name="Action">The operation.</param>
/// <param name="Element">The element to add; null for a removal.</param>
internal readonly record struct QueueInput(QueueAction Action, string? Element = null)
{
    /// <inheritdoc/>
    public override string ToString() => Action == QueueAction.Enqueue ? $"enqueue {Element}" : "dequeue";
}
