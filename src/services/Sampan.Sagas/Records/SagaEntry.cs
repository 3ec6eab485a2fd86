namespace Sampan.Records;

/// <summary>A saga as the cluster has it.</summary>
/// <param name="Id">The ID in its key.</param>
/// <param name="Record">The record.</param>
/// <param name="Revision">The revision of its last change.</param>
internal sealed record SagaEntry(string Id, SagaRecord Record, ulong Revision)
{
    /// <summary>The same as the result of a read.</summary>
    public FoundSaga AsFound => new(Id, Record, Revision);
}
