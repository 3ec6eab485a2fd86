using Sampan.Records;

namespace Sampan.Running;

/// <summary>What the cluster had for the ID of a new saga.</summary>
/// <param name="Owner">The saga that this instance executes.</param>
/// <param name="Open">The record of an open saga, which another instance can execute.</param>
/// <param name="Ended">The result of an earlier saga.</param>
internal readonly record struct SagaStart(SagaOwner? Owner, SagaRecord? Open, EndedSaga? Ended);
