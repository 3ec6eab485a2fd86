namespace Sampan.SqlTransactions;

/// <summary>
/// Limits how many calls work in one database at the same time. Of all serializable transactions that change one row,
/// only one commits, so hundreds of them would spend their time on conflicts. As in TCP's congestion control, a
/// conflict halves the limit, and calls that finish while others wait raise it. Any thread.
/// </summary>
/// <param name="patience">If no call begins for this long, the limit doubles, because work can hang.</param>
internal sealed class AttemptQueues(TimeSpan patience)
{
    /// <summary>The patience of an application.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private const int FirstLimit = 16;

    // After a conflict, the limit rises by one for this many calls. So about one call in 16 to a busy row conflicts.
    private const int CallsPerRise = 16;

    // Guards _lines and their contents. A database without calls has no line, so its limit starts again.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Line> _lines = new(StringComparer.Ordinal);

    /// <summary>Waits until a call may work. The caller disposes the result when the call has ended.</summary>
    /// <param name="database">The name of the database.</param>
    /// <param name="hasOneWriter">Whether a second call would only block its thread, as in SQLite.</param>
    /// <param name="stop">Ends the wait.</param>
    public async Task<Ticket> EnterAsync(string database, bool hasOneWriter, CancellationToken stop)
    {
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Line? line;
        lock (_gate)
        {
            if (!_lines.TryGetValue(database, out line))
            {
                _lines[database] = line = new Line(database, hasOneWriter ? 1 : int.MaxValue);
            }

            line.Arrivals.Enqueue(admitted);
            Admit(line);
        }

        await WaitAsync(line, admitted, stop).ConfigureAwait(false);
        return new Ticket(this, line);
    }

    private async Task RetryAsync(Line line, Task pause, CancellationToken stop)
    {
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            line.Limit = Math.Max(1, Math.Floor(line.Limit / 2));
            line.HadConflict = true;
            line.Working--;
            line.Pausing++;
            if (!pause.IsCompleted)
            {
                Admit(line);
            }
        }

        // If the pause is canceled, so is the wait below.
        await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            line.Pausing--;
            line.Retries.Enqueue(admitted);
            Admit(line);
        }

        await WaitAsync(line, admitted, stop).ConfigureAwait(false);
    }

    private void Leave(Line line)
    {
        lock (_gate)
        {
            if (line.Arrivals.Count + line.Retries.Count > 0)
            {
                line.Limit += line.HadConflict ? 1.0 / CallsPerRise : 1;
            }

            line.Working--;
            Admit(line);
        }
    }

    private void Admit(Line line)
    {
        while (line.Working + 1 <= Math.Min(line.Limit, line.LimitMax)
            && (line.Retries.TryDequeue(out var next) || line.Arrivals.TryDequeue(out next)))
        {
            if (next.TrySetResult())
            {
                line.Working++;
                line.Admissions++;
            }
        }

        if (line is { Working: 0, Pausing: 0 } && _lines.GetValueOrDefault(line.Database) == line)
        {
            _lines.Remove(line.Database);
        }
    }

    // The patience applies to the whole line. If it applied to each call, a long line would all begin at once.
    private async Task WaitAsync(Line line, TaskCompletionSource admitted, CancellationToken stop)
    {
        using var canceling = stop.Register(() => admitted.TrySetCanceled(stop));
        for (long seen = -1; !admitted.Task.IsCompleted;)
        {
            lock (_gate)
            {
                if (line.Admissions == seen)
                {
                    line.Limit *= 2;
                    Admit(line);
                }

                seen = line.Admissions;
            }

            await admitted.Task.WaitAsync(patience, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await admitted.Task.ConfigureAwait(false);
    }

    /// <summary>The right of one call to work. It is not thread-safe.</summary>
    internal sealed class Ticket(AttemptQueues queues, Line line) : IDisposable
    {
        private bool _isWorking = true;

        /// <summary>The calls to the same database.</summary>
        public Line Line => line;

        /// <summary>
        /// Reports a conflict, and lets other calls work during a pause. Then it waits until the call may work again,
        /// which is before new calls.
        /// </summary>
        public async Task RetryAsync(Task pause, CancellationToken stop)
        {
            _isWorking = false;
            await queues.RetryAsync(line, pause, stop).ConfigureAwait(false);
            _isWorking = true;
        }

        /// <inheritdoc/>
        public void Dispose()
        {
            if (_isWorking)
            {
                _isWorking = false;
                queues.Leave(line);
            }
        }
    }

    /// <summary>The calls to one database.</summary>
    internal sealed class Line(string database, int limitMax)
    {
        public string Database => database;

        public int LimitMax => limitMax;

        public Queue<TaskCompletionSource> Arrivals { get; } = [];

        public Queue<TaskCompletionSource> Retries { get; } = [];

        public double Limit { get; set; } = FirstLimit;

        public bool HadConflict { get; set; }

        public int Working { get; set; }

        public int Pausing { get; set; }

        public long Admissions { get; set; }
    }
}
