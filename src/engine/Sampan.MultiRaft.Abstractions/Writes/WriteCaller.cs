namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>What a <see cref="WriteGate"/> knows of the client of a write.</summary>
/// <param name="Connection">The ID of its connection.</param>
/// <param name="TimeLimit">How long it waits for the answer; null if it has not said.</param>
internal readonly record struct WriteCaller(string Connection, TimeSpan? TimeLimit);
