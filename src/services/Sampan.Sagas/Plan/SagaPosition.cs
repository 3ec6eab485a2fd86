using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Where a saga is.</summary>
/// <param name="State">Its state.</param>
/// <param name="Step">The step to call, or to undo. Without meaning when the saga has ended.</param>
internal readonly record struct SagaPosition(SagaState State, int Step)
{
    /// <summary>Whether nothing is left to do.</summary>
    public bool HasEnded => State is SagaState.Succeeded or SagaState.Undone;

    /// <summary>Returns the position in a record.</summary>
    public static SagaPosition Of(SagaRecord record) => new(record.State, record.Position);
}
