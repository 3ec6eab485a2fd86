using Sampan.Base;

namespace Sampan.Testing.Workers;

/// <summary>
/// Completes requests as events. They run later than the local time of the worker that completed them, and never during
/// its round. As on the thread pool, they can overtake each other. A crash cancels those that are later than it.
/// </summary>
internal sealed class SimulatedCompletionQueue : ICompletionQueue
{
    private readonly SimulatedProcess _process;

    internal SimulatedCompletionQueue(SimulatedProcess process) => _process = process;

    /// <inheritdoc/>
    public void Enqueue(ICompletion completion)
    {
        var arrival = _process.Now.After(_process.Latencies.Completion.Draw(_process.Prng));
        _process.Timeline.Schedule(arrival, () =>
        {
            if (_process.IsAlive)
            {
                completion.Complete();
            }
        });
    }
}
