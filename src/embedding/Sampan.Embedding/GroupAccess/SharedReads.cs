using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>
/// Gathers the linearizable reads of callers that run at the same time, and sends them as one request with one time
/// limit. A run is closed before it is sent, so its read index is determined after each of its reads has begun. Any
/// thread.
/// </summary>
/// <param name="send">Sends a request, and retries it until its time is up.</param>
/// <param name="completions">Continues the callers.</param>
/// <param name="hasWaitingCallers">Whether work is waiting in <paramref name="completions"/>.</param>
internal sealed class SharedReads(
    Func<IStateReader, Task> send, ICompletionQueue completions, Func<bool> hasWaitingCallers) : ICompletion
{
    private const int ReadsMax = 256;

    // Guards the field below. No other lock is taken.
    private readonly Lock _gate = new();

    // Invariant: it exists while the end of a gathering is in the queue of completions.
    private List<ISharedRead>? _gathered;

    /// <summary>Whether other reads are likely to follow at once. If not, a gathering only delays a read.</summary>
    // An outdated answer costs only time, so this takes no lock.
    public bool IsWorthJoining => _gathered is not null || hasWaitingCallers();

    /// <summary>Adds a read. It leaves when its run is full, or when the waiting callers have had their turn.</summary>
    public void Add(ISharedRead read)
    {
        bool begins;
        ISharedRead[] full = [];
        lock (_gate)
        {
            begins = _gathered is null;
            _gathered ??= [];
            _gathered.Add(read);
            if (_gathered.Count == ReadsMax)
            {
                full = [.. _gathered];
                _gathered.Clear();
            }
        }

        if (begins)
        {
            completions.Enqueue(this);
        }

        Send(full);
    }

    /// <summary>Ends the gathering.</summary>
    public void Complete()
    {
        ISharedRead[] rest;
        lock (_gate)
        {
            Invariant.Holds(_gathered is not null);
            rest = [.. _gathered];
            _gathered = null;
        }

        Send(rest);
    }

    private void Send(ISharedRead[] reads)
    {
        if (reads.Length > 0)
        {
            _ = SendAsync(new ReadRun(reads, completions));
        }
    }

    private async Task SendAsync(ReadRun run)
    {
        var sending = send(run);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!sending.IsCompletedSuccessfully)
        {
            run.Fail(sending.Exception?.InnerException ?? new TaskCanceledException(sending));
        }
    }
}
