namespace Sampan.Linearizability.Checks;

/// <summary>One violation.</summary>
/// <param name="Operation">The operation that shows the violation.</param>
/// <param name="Text">A description of the violation.</param>
internal readonly record struct Finding(OperationId Operation, string Text)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Operation}: {Text}";
}
