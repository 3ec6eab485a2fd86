using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// All unanswered requests to stores: client calls, membership changes, transfers, snapshots, bootstraps. Each must end
/// with an answer, with an error that <see cref="IRaftGroup"/> documents, or with its store. Anything else fails the
/// run.
/// </summary>
internal sealed class UnansweredRequests
{
    /// <summary>The name of a request that changes the membership.</summary>
    public const string Change = "a change of members";

    private readonly SimulationWorld _world;
    private readonly List<Request> _requests = [];

    /// <summary>Creates an empty list.</summary>
    public UnansweredRequests(SimulationWorld world) => _world = world;

    /// <summary>Wraps a group handle, so that its requests are tracked.</summary>
    public IRaftGroup Watch(SimulatedStore store, IRaftGroup raftGroup) => new WatchedGroup(this, store, raftGroup);

    /// <summary>Adds a request to a process run of a store, which may have ended.</summary>
    public void Add(SimulatedStore store, ulong processRun, string name, Task task, CancellationToken cancellation)
    {
        Sweep();
        _requests.Add(new Request(store, processRun, name, _world.Timeline.Now, task, cancellation));
    }

    /// <summary>The unanswered requests, oldest first.</summary>
    public IReadOnlyList<object> List()
    {
        Sweep();
        return _requests;
    }

    /// <summary>Whether a membership change is unanswered.</summary>
    public bool HasChange()
    {
        Sweep();
        return _requests.Exists(request => request.Name.StartsWith(Change, StringComparison.Ordinal));
    }

    private void Sweep() => _requests.RemoveAll(request =>
    {
        if (request.Task.Exception?.InnerException is { } failure and not RaftException)
        {
            throw new SimulationFailedException(
                $"{request} ended with {failure.GetType().Name}: {failure.Message}", failure);
        }

        if (request.Task.IsCanceled && !request.Cancellation.IsCancellationRequested)
        {
            throw new SimulationFailedException($"{request} was canceled, but no fault did that");
        }

        return request.Task.IsCompleted || !request.Store.IsUp || request.Store.ProcessRun != request.ProcessRun;
    });

    private sealed record Request(
        SimulatedStore Store, ulong ProcessRun, string Name, Instant Since, Task Task, CancellationToken Cancellation)
    {
        public override string ToString() => $"{Name} at store {Store.Id}, asked at {Since.Ticks / 10_000.0:F3} ms";
    }
}
