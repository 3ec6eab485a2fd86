using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;

namespace Sampan.Queue.Backups;

/// <summary>
/// Keeps this member's obsolete files, and lets its writes to the queue wait, for as long as backups ask for it. Both
/// only help a backup to succeed; the backup itself checks that nothing has changed. Any thread.
/// </summary>
internal sealed class BackupHolds(TimeProvider time)
{
    /// <summary>The longest time for which one request lets writes wait.</summary>
    public const int PauseSecondsMax = 5;

    private static readonly TimeSpan _keepTime = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(2);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, (long AskedAt, TaskCompletionSource Replaced)> _backups = [];
    private readonly Queue<TaskCompletionSource<Write>> _waiting = new();
    private int _pauses;
    private int _writes;

    /// <summary>Whether a backup needs the obsolete files.</summary>
    public bool KeepsFiles
    {
        get
        {
            lock (_gate)
            {
                _backups.Where(one => time.GetElapsedTime(one.Value.AskedAt) >= _keepTime).ToList()
                    .ForEach(abandoned => _backups.Remove(abandoned.Key));
                return _backups.Count > 0;
            }
        }
    }

    /// <summary>Encodes <see cref="Question.Backup"/>, which replaces the last request of that backup.</summary>
    public static byte[] Encode(ulong backup, bool keepsFiles, int pauseSeconds) =>
        [.. StoreQuestions.Encode(backup), keepsFiles ? (byte)1 : (byte)0, (byte)pauseSeconds];

    /// <summary>Answers <see cref="Question.Backup"/>. The answer to a pause waits for the running writes.</summary>
    public Task<byte[]> AnswerAsync(ByteReader question)
    {
        var (backup, keepsFiles) = (question.UInt64(), question.Flag());
        var pause = TimeSpan.FromSeconds(Math.Min((int)question.Byte(), PauseSecondsMax));
        var replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _backups.Remove(backup, out var last);
            last.Replaced?.SetResult();
            _pauses += pause > TimeSpan.Zero ? 1 : 0;
            if (keepsFiles)
            {
                _backups[backup] = (time.GetTimestamp(), replaced);
            }
        }

        _ = pause > TimeSpan.Zero ? ResumeAsync(replaced.Task, pause) : null;
        return AwaitWritesAsync(pause / 2);
    }

    /// <summary>Precedes each proposal. After a pause, the callers continue one by one, in their order.</summary>
    public ValueTask<Write> BeginWriteAsync()
    {
        lock (_gate)
        {
            if (_pauses == 0)
            {
                _writes++;
                return new(new Write(this));
            }

            // The continuation runs synchronously, so its command is queued before that of the next caller.
            var waiting = new TaskCompletionSource<Write>();
            _waiting.Enqueue(waiting);
            return new(waiting.Task);
        }
    }

    private async Task<byte[]> AwaitWritesAsync(TimeSpan limit)
    {
        for (var begun = time.GetTimestamp(); CountWrites(0) > 0 && time.GetElapsedTime(begun) < limit;)
        {
            await Task.Delay(_pollInterval, time, CancellationToken.None).ConfigureAwait(false);
        }

        return [1];
    }

    // The last pause lasts until no write waits, so that a new write cannot overtake one.
    private async Task ResumeAsync(Task replaced, TimeSpan limit)
    {
        await ChangeSignal.WaitAsync(replaced, limit, time, CancellationToken.None).ConfigureAwait(false);

        // With a synchronization context, the continuations would not run synchronously.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (true)
        {
            TaskCompletionSource<Write>? next;
            lock (_gate)
            {
                if (_pauses > 1 || !_waiting.TryDequeue(out next))
                {
                    _pauses--;
                    return;
                }

                _writes++;
            }

            next.SetResult(new Write(this));
        }
    }

    private int CountWrites(int change)
    {
        lock (_gate)
        {
            return _writes += change;
        }
    }

    /// <summary>A running write.</summary>
    internal readonly struct Write(BackupHolds holds) : IDisposable
    {
        /// <summary>Ends it.</summary>
        public void Dispose() => holds.CountWrites(-1);
    }
}
