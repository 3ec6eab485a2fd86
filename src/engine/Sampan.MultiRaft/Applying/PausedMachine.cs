using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Applying;

/// <summary>Reports that a state machine gets no entries and snapshots anymore.</summary>
/// <param name="Refusal">The error for its callers.</param>
/// <param name="AppliedIndex">The last entry that it has got.</param>
internal readonly record struct PausedMachine(StateRefusal Refusal, ulong AppliedIndex);
