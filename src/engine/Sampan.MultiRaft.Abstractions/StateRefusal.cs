namespace Sampan.MultiRaft.Abstractions;

/// <summary>Why an <see cref="IGuardedStateMachine"/> does not serve.</summary>
/// <param name="Code">The code with which requests fail.</param>
/// <param name="Reason">Their message.</param>
/// <param name="IsWrong">Whether the state is known to be wrong, so that its earlier snapshots may be too.</param>
internal sealed record StateRefusal(RaftErrorCode Code, string Reason, bool IsWrong);
