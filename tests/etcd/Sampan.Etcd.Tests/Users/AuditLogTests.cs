using Microsoft.Extensions.Logging;
using Sampan.Etcd.Users;

namespace Sampan.Etcd.Tests.Users;

/// <summary>Purpose: a caller decides neither the length of a log line nor what a terminal does with it.</summary>
public sealed class AuditLogTests
{
    [Fact]
    public void Names_are_cleaned_and_cut()
    {
        var lines = new Lines();
        var log = new AuditLog(lines, TimeProvider.System);
        log.Refused("\e[2J" + new string('x', 1_400_000), "10.0.0.7");
        log.Changed("ann\n", "added the user \u202ebob");
        Assert.Equal(
            [
                $"refused the password of user  [2J{new string('x', 193)}... from 10.0.0.7",
                "ann  added the user \uFFFDbob",
            ],
            lines.All);
    }

    private sealed class Lines : ILogger
    {
        public List<string> All { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => All.Add(formatter(state, exception));
    }
}
