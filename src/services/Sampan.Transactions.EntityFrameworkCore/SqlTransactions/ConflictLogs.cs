using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Sampan.SqlTransactions;

/// <summary>
/// The loggers of a context. EF Core logs each conflict as an error, so these entries wait in <see cref="HeldErrors"/>,
/// and get the level Debug if Sampan retries. Any thread.
/// </summary>
internal sealed class ConflictLogs(ILoggerFactory logs) : ILoggerFactory
{
    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new HoldingLogger(logs.CreateLogger(categoryName));

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => logs.AddProvider(provider);

    /// <summary>Does nothing, because the application owns the factory.</summary>
    public void Dispose()
    {
    }

    private sealed class HoldingLogger(ILogger logger) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (logLevel != LogLevel.Error || !CanBeConflict(eventId) || !TryHold(eventId, state, exception, formatter))
            {
                logger.Log(logLevel, eventId, state, exception, formatter);
            }
        }

        private static bool CanBeConflict(EventId id) => id == RelationalEventId.CommandError
            || id == RelationalEventId.TransactionError
            || id == CoreEventId.SaveChangesFailed
            || id == CoreEventId.QueryIterationFailed;

        private bool TryHold<TState>(
            EventId id, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            HeldErrors.TryHold(
                isRetried => logger.Log(isRetried ? LogLevel.Debug : LogLevel.Error, id, state, exception, formatter));
    }
}
