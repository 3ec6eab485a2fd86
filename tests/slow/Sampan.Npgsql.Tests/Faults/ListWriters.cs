using System.Globalization;
using Sampan.Base;
using Sampan.Linearizability;
using Sampan.Linearizability.Transactions;

namespace Sampan.Npgsql.Tests.Faults;

/// <summary>
/// Four writer programs, and the history of their requests. Two follow the map in the cluster. The third keeps the
/// first map for ever, and uses its pooled connections until a server ends them. The fourth also keeps the first map,
/// and uses a pooled context of EF Core with retries.
/// </summary>
internal sealed class ListWriters(string map, string endpoint, string[] firstMap, Prng random) : IDisposable
{
    private const int Killed = 0, Paused = 1, Outdated = 2, RequestsMax = 3, AttemptsMax = 300;

    private readonly ProgramProcess[] _programs =
    [
        new("writer", map, endpoint), new("writer", map, endpoint), new(["writer", map, endpoint, .. firstMap]),
        new(["writer", map, endpoint, WriterProgram.WithContext, .. firstMap]),
    ];

    // Guards the fields below, and the random numbers.
    private readonly Lock _gate = new();
    private readonly History<Transaction, Transaction> _history = new();
    private readonly List<Task> _loops = [];
    private int _elements;

    /// <summary>The number of acknowledged appends.</summary>
    public int Appends { get; private set; }

    /// <summary>The number of requests whose result is unknown.</summary>
    public int Unknown { get; private set; }

    /// <summary>
    /// One program uses the list of a user while a task runs. The number of its requests is limited, so that a slow
    /// computer does not get more work.
    /// </summary>
    public async Task<T> WhileAsync<T>(string user, Task<T> task)
    {
        var loop = LoopAsync(Draw(_programs.Length), user, task);
        lock (_gate)
        {
            _loops.Add(loop);
        }

        // A paused program does not answer, and a failed one ends the test at once.
        await await Task.WhenAny(task, loop);
        return await task;
    }

    /// <summary>Appends once, or twice if the pooled connection was ended.</summary>
    public async Task TryAppendAsync(string user)
    {
        if (!IsDone(await CallAsync(Outdated, user, isAppend: true)))
        {
            await CallAsync(Outdated, user, isAppend: true);
        }
    }

    /// <summary>Kills one program and starts it again, and pauses another one. Both have appends running.</summary>
    public async Task KillAndPauseAsync(IEnumerable<string> users)
    {
        Task[] appends = [.. users.SelectMany(user => new[] { Killed, Paused }.Select(
            writer => CallAsync(writer, user, isAppend: true)))];
        await Task.WhenAny(appends);
        _programs[Paused].Signal("STOP");
        await _programs[Killed].KillAsync();
        _programs[Killed] = new ProgramProcess("writer", map, endpoint);
        lock (_gate)
        {
            _loops.AddRange(appends);
        }
    }

    /// <summary>Continues the paused program, and waits for all requests.</summary>
    public async Task SettleAsync()
    {
        _programs[Paused].Signal("CONT");
        Task[] loops;
        lock (_gate)
        {
            loops = [.. _loops];
            _loops.Clear();
        }

        await Task.WhenAll(loops);
    }

    /// <summary>Requires that each program can append. Then reads the list.</summary>
    public async Task UseAsync(string user)
    {
        await Task.WhenAll(
            Enumerable.Range(0, _programs.Length).Select(writer => SucceedAsync(writer, user, isAppend: true)));
        await ReadAsync(user);
    }

    /// <summary>Reads a list.</summary>
    public Task ReadAsync(string user) => SucceedAsync(Outdated, user, isAppend: false);

    /// <summary>Requires that one order of all requests explains their answers. None may be running.</summary>
    public void Check()
    {
        var report = ListAppendChecker.Check(_history);
        Assert.True(
            report.OutcomeAt(ConsistencyLevel.StrictSerializable) == ConsistencyResult.Holds,
            $"{report.AnomalyCount} anomalies: {string.Join('\n', report.Anomalies.Take(3))}");
    }

    public void Dispose() => Array.ForEach(_programs, program => program.Dispose());

    private static bool IsDone(string answer) => answer.StartsWith(WriterProgram.Done, StringComparison.Ordinal);

    // Real time, because the programs and servers are processes with their own clocks. It spreads requests over a step,
    // and spaces retries while a program refuses a failed server for a second. No assertion depends on its length.
    private Task PauseAsync(int millisecondsMax) => Task.Delay(Draw(millisecondsMax));

    private int Draw(int bound)
    {
        lock (_gate)
        {
            return random.NextBelow(bound);
        }
    }

    private async Task LoopAsync(int writer, string user, Task task)
    {
        for (var (count, isDone) = (0, true); isDone && count < RequestsMax && !task.IsCompleted; count++)
        {
            await PauseAsync(40);
            isDone = IsDone(await CallAsync(writer, user, isAppend: Draw(3) > 0));
        }
    }

    private async Task SucceedAsync(int writer, string user, bool isAppend)
    {
        for (var attempt = 1; await CallAsync(writer, user, isAppend) is var answer && !IsDone(answer); attempt++)
        {
            Assert.True(attempt < AttemptsMax, $"Writer {writer} cannot use the list of {user}: {answer}");
            await PauseAsync(400);
        }
    }

    // The invocation is recorded before the request is sent, and the result after its answer has arrived.
    private async Task<string> CallAsync(int writer, string user, bool isAppend)
    {
        OperationId id;
        HistoryStep step;
        lock (_gate)
        {
            step = isAppend ? HistoryStep.Append(user, ++_elements) : HistoryStep.ReadList(user, null);
            id = _history.Invoke(_history.Count, new Transaction(step));
        }

        var answer = await _programs[writer].CallAsync(isAppend ? $"{user} {step.Value}" : user);
        lock (_gate)
        {
            switch (answer.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            {
                case [WriterProgram.Done] when isAppend:
                    _history.Complete(id, new Transaction(step));
                    Appends++;
                    break;
                case [WriterProgram.Done, .. var items]:
                    var elements = items.Select(item => long.Parse(item, CultureInfo.InvariantCulture));
                    _history.Complete(id, new Transaction(HistoryStep.ReadList(user, elements)));
                    break;
                case [WriterProgram.Refused, ..]:
                    _history.Fail(id);
                    break;
                default:
                    Unknown++;
                    break;
            }
        }

        return answer;
    }
}
