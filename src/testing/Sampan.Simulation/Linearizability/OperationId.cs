namespace Sampan.Linearizability;

/// <summary>
/// Identifies an operation of one history by its position among the invocations, from 0. IDs of different histories
/// must not be compared.
/// </summary>
internal readonly record struct OperationId(int Index)
{
    /// <inheritdoc/>
    public override string ToString() => $"#{Index}";
}
