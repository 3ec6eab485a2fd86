namespace Sampan.Linearizability.Models;

/// <summary>
/// A set that starts empty. A read returns all elements at the same time. For sets of some dozens of elements;
/// <see cref="Checks.SetCheck"/> checks larger ones that only grow.
/// </summary>
internal sealed class SetModel : IModel<Elements, SetInput, Elements>
{
    /// <inheritdoc/>
    public Elements InitialState => Elements.Empty;

    /// <inheritdoc/>
    public bool IsReadOnly(in Operation<SetInput, Elements> operation) => operation.Input.Action == SetAction.Read;

    /// <inheritdoc/>
    public bool TryStep(Elements state, in Operation<SetInput, Elements> operation, out Elements next)
    {
        ArgumentNullException.ThrowIfNull(state);
        next = state;
        var element = operation.Input.Element ?? string.Empty;
        switch (operation.Input.Action)
        {
            case SetAction.Read:
                return !operation.IsAnswered || state.Equals(operation.Output);
            case SetAction.Add:
                next = state.InsertSorted(element);
                return true;
            default:
                next = state.RemoveSorted(element);
                return true;
        }
    }

    /// <inheritdoc/>
    public int SizeBytesOf(Elements state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return 48 + (state.Count * 8);
    }
}
