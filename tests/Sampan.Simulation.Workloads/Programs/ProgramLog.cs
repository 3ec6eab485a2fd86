using Microsoft.Extensions.Logging;

namespace Sampan.Simulation.Programs;

/// <summary>The log of a program. An unexpected exception in production code fails the run.</summary>
internal sealed class ProgramLog(SimulationWorld world, string program) : ILogger
{
    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel logLevel) => true;

    /// <inheritdoc/>
    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        var text = formatter(state, exception);
        world.Trace.Add(default, program, text);
        if (exception is not null and not OperationCanceledException)
        {
            world.PlanAfter(TimeSpan.Zero, () => throw new SimulationFailedException($"{program}: {text}", exception));
        }
    }
}
