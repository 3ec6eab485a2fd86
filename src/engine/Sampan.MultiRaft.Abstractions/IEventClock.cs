namespace Sampan.MultiRaft.Abstractions;

/// <summary>A <see cref="TimeProvider"/> whose timers can be the events of a simulation.</summary>
internal interface IEventClock
{
    /// <summary>Whether all code must stay on the thread that runs the timers.</summary>
    bool IsSingleThreaded { get; }
}
