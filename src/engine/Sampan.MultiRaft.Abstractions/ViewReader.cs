using System.Runtime.ExceptionServices;
using Sampan.Base;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Reads the answers that state machines return as views. What needs the disk runs on the threads for disk reads, so
/// those reads overlap, and neither a worker nor the thread pool waits for them. Any thread.
/// </summary>
internal sealed class ViewReader(ICompletionQueue diskReads, ICompletionQueue completions)
{
    /// <summary>The number of reads that a store lets its disk serve at the same time.</summary>
    public const int ReadsAtOnce = 32;

    /// <summary>The number of views that may wait for the disk. Further ones are refused as busy.</summary>
    public const int WaitingMax = 16 * 1024;

    // Guards the fields below, and those of each wave. No other code is called while it is held.
    private readonly Lock _gate = new();
    private readonly Queue<Wave> _unstarted = new();
    private int _waiting;

    // A read counts until its caller sees the answer. Otherwise the threads for disk reads could fill the memory with
    // answers while the thread pool is busy.
    private int _unseenReads;

    /// <summary>Returns what <see cref="ReadResult.WithoutView"/> returns, and throws what it throws.</summary>
    /// <remarks>
    /// Cancellation skips the reads that have not begun, but the caller waits for the others. So no view keeps the
    /// database open after the last call has returned, and a page that takes long is not read in vain.
    /// </remarks>
    public async ValueTask<ReadResult> ReadAsync(ReadResult read, CancellationToken cancellation)
    {
        if (read.View is not IAnswer answer)
        {
            return read.WithoutView();
        }

        using (answer)
        {
            while ((answer as IDividedAnswer)?.PlanReads(ReadsAtOnce) is { } reads)
            {
                if (reads.Count == 0)
                {
                    return new ReadResult(read.Applied, answer.ReadAnswer(), View: null);
                }

                await RunAsync(reads, cancellation).ConfigureAwait(false);
            }

            var whole = default(ReadOnlyMemory<byte>);
            await RunAsync([() => whole = answer.ReadAnswer()], cancellation).ConfigureAwait(false);
            return new ReadResult(read.Applied, whole, View: null);
        }
    }

    private async Task RunAsync(IReadOnlyList<Action> reads, CancellationToken cancellation)
    {
        var wave = new Wave(this, reads, cancellation);
        lock (_gate)
        {
            _waiting = _waiting < WaitingMax ? _waiting + 1 : throw new RaftException(
                RaftErrorCode.Busy, RequestOutcome.NotApplied, "too many reads are waiting for the disk of this store");
            _unstarted.Enqueue(wave);
        }

        StartWaves(seenReads: 0);
        await wave.Task.ConfigureAwait(false);
        wave.Failure?.Throw();
    }

    private void StartWaves(int seenReads)
    {
        for (; TakeWave(seenReads) is { } wave; seenReads = 0)
        {
            foreach (var read in wave.Reads)
            {
                diskReads.Enqueue(new DiskRead(this, wave, read, wave.Cancellation));
            }
        }
    }

    private Wave? TakeWave(int seenReads)
    {
        lock (_gate)
        {
            _unseenReads -= seenReads;
            if (_unseenReads >= ReadsAtOnce || !_unstarted.TryDequeue(out var wave))
            {
                return null;
            }

            _unseenReads += wave.Reads.Count;
            return wave;
        }
    }

    private void End(Wave wave, ExceptionDispatchInfo? failure)
    {
        lock (_gate)
        {
            wave.Failure ??= failure;
            if (--wave.Left > 0)
            {
                return;
            }

            _waiting--;
        }

        // The caller's code must not run on a thread for disk reads.
        completions.Enqueue(wave);
    }

    // The reads of one view that run at the same time.
    private sealed class Wave(ViewReader owner, IReadOnlyList<Action> reads, CancellationToken cancellation)
        : TaskCompletionSource, ICompletion
    {
        public IReadOnlyList<Action> Reads { get; } = reads;

        public CancellationToken Cancellation => cancellation;

        public int Left { get; set; } = reads.Count;

        public ExceptionDispatchInfo? Failure { get; set; }

        public void Complete()
        {
            // The caller's code runs inside SetResult, and may block.
            owner.StartWaves(Reads.Count);
            SetResult();
        }
    }

    private sealed class DiskRead(ViewReader owner, Wave wave, Action read, CancellationToken cancellation)
        : ICompletion
    {
        public void Complete()
        {
            ExceptionDispatchInfo? failure = null;
            try
            {
                cancellation.ThrowIfCancellationRequested();
                read();
            }
            catch (Exception exception)
            {
                // The caller gets it, as if it had read the view itself.
                failure = ExceptionDispatchInfo.Capture(exception);
            }

            owner.End(wave, failure);
        }
    }
}
