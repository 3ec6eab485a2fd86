namespace Sampan.Plan;

/// <summary>The alarm of a saga.</summary>
/// <param name="Name">The alarm, such as <c>sagas.transfer.withdraw.undo</c>.</param>
/// <param name="Text">What has failed, and what the operator does next.</param>
internal readonly record struct SagaAlarm(string Name, string Text);
