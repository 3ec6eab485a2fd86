using System.Globalization;
using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>
/// The receiver of the requests of processes that hold locks. It refuses tokens that do not rise. A process that sends
/// one must have been paused, and so must a process whose lock another one acquires. After a pause, a process has
/// <see cref="Recovery"/> to notice which locks it has lost.
/// </summary>
internal sealed class LockReceiver
{
    private readonly BootTimeProvider _time = new();

    // Guards the fields below.
    private readonly Lock _gate = new();

    // The largest token of each lock.
    private readonly Dictionary<string, long> _tokens = new(StringComparer.Ordinal);

    // The locks that processes believe to hold, with their tokens.
    private readonly Dictionary<(string Name, LoadProcess Process), long> _held = [];

    // Processes that are paused or killed.
    private readonly HashSet<LoadProcess> _excused = [];

    // Processes that got no processor time, with the timestamp until which they may recover.
    private readonly Dictionary<LoadProcess, long> _late = [];
    private readonly List<(LoadProcess Process, long Timestamp, string Text)> _violations = [];
    private long _acquired;
    private long _refused;
    private long _tolerated;

    /// <summary>The time in which a process notices after a pause that it has lost locks.</summary>
    public static TimeSpan Recovery { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether no rule was violated, and locks were acquired.</summary>
    public bool IsCorrect
    {
        get
        {
            lock (_gate)
            {
                return _violations.Count == 0 && _acquired > 0;
            }
        }
    }

    /// <summary>Answers the requests of a process until it ends.</summary>
    public async Task AnswerAsync(LoadProcess process)
    {
        while (await process.ReadAsync(CancellationToken.None) is { } line)
        {
            // The point shows that a killed process has sent the whole line.
            switch (line.Split(' '))
            {
                case ["late", var milliseconds, "."]:
                    Tolerate(process, TimeSpan.FromMilliseconds(Parse(milliseconds)));
                    break;
                case [var verb, var name, var token, "."]:
                    Receive(process, verb, name, Parse(token));
                    await process.WriteAsync(name);
                    break;
            }
        }

        lock (_gate)
        {
            if (!_excused.Remove(process))
            {
                Report(process, $"process {process.Id} ended by itself");
            }

            _late.Remove(process);
            foreach (var key in _held.Keys.Where(key => key.Process == process).ToList())
            {
                _held.Remove(key);
            }
        }
    }

    /// <summary>Must be called before a process is paused or killed. Returns the number of its locks.</summary>
    public int Excuse(LoadProcess process)
    {
        lock (_gate)
        {
            _excused.Add(process);
            return _held.Keys.Count(key => key.Process == process);
        }
    }

    /// <summary>Checks that a process has released the locks that it had lost in a pause.</summary>
    public void EndExcuse(LoadProcess process)
    {
        lock (_gate)
        {
            _excused.Remove(process);
            foreach (var ((name, holder), token) in _held)
            {
                if (holder == process && _tokens[name] is var last && token < last)
                {
                    Report(process, $"{name}: process {process.Id} still has {token} after its pause, not {last}");
                }
            }
        }
    }

    /// <summary>Returns the numbers of all requests, and the violations, each in a line.</summary>
    public override string ToString()
    {
        lock (_gate)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{_acquired} locks acquired, {_refused} late requests refused, {_tolerated} conflicts of "
                + $"processes without processor time, {_violations.Count} violations"
                + $"{string.Concat(_violations.Select(violation => '\n' + violation.Text))}");
        }
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    private void Receive(LoadProcess process, string verb, string name, long token)
    {
        lock (_gate)
        {
            if (verb is "give")
            {
                _held.Remove((name, process));
                return;
            }

            var last = _tokens.GetValueOrDefault(name);
            if (token <= last)
            {
                _refused++;
                if (!_excused.Contains(process))
                {
                    Report(process, $"{name}: process {process.Id} has the token {token} after {last}");
                }
            }
            else
            {
                _acquired++;
                _tokens[name] = token;
                foreach (var ((_, holder), earlier) in _held.Where(
                    held => string.Equals(held.Key.Name, name, StringComparison.Ordinal)
                        && !_excused.Contains(held.Key.Process)))
                {
                    Report(holder, $"{name}: process {process.Id} has {token}, and process {holder.Id} has {earlier}");
                }
            }

            _held[(name, process)] = token;
        }
    }

    // The process reports this when it runs again. Others may have acquired its locks before.
    private void Tolerate(LoadProcess process, TimeSpan late)
    {
        lock (_gate)
        {
            if (!_excused.Contains(process))
            {
                var now = _time.GetTimestamp();
                _late[process] = now + (long)(Recovery.TotalSeconds * _time.TimestampFrequency);
                _tolerated += _violations.RemoveAll(
                    violation => violation.Process == process && _time.GetElapsedTime(violation.Timestamp, now) < late);
            }
        }
    }

    private void Report(LoadProcess process, string text)
    {
        var now = _time.GetTimestamp();
        if (_late.GetValueOrDefault(process) > now)
        {
            _tolerated++;
        }
        else
        {
            _violations.Add((process, now, text));
        }
    }
}
