namespace Sampan.Records;

/// <summary>What the cluster has for an ID. Any client can write the key, so its value need not be a saga.</summary>
/// <param name="Id">The ID in its key.</param>
/// <param name="Record">The record; null if the key is absent or wrong.</param>
/// <param name="Revision">The revision of the last change; 0 if the key is absent.</param>
internal readonly record struct FoundSaga(string Id, SagaRecord? Record, ulong Revision)
{
    /// <summary>The saga; null if the key is absent or wrong.</summary>
    public SagaEntry? Entry => Record is null ? null : new(Id, Record, Revision);

    /// <summary>Returns the result for an ID without a key.</summary>
    public static FoundSaga Absent(string id) => new(id, Record: null, Revision: 0);

    /// <summary>Returns the saga, or null if the key is absent. Throws if its value is wrong.</summary>
    public SagaEntry? Require(SagaKeys keys) => Record is not null || Revision == 0
        ? Entry
        : throw new InvalidOperationException(
            $"The key {PlainText.Line(keys.RecordOf(Id))} has a value that is not a saga. Delete it with "
            + "`sampan kv del`, or use another ID.");
}
