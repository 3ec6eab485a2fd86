namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>The state of a <see cref="WriteGate"/> at one of its ticks.</summary>
/// <param name="Waiting">The number of waiting writes.</param>
/// <param name="Running">The number of writes in the window.</param>
/// <param name="Finished">The number of writes that have ever succeeded.</param>
/// <param name="WindowBytes">The size of the window.</param>
internal readonly record struct GateState(int Waiting, int Running, long Finished, long WindowBytes);
