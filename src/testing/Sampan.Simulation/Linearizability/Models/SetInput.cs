namespace Sampan.Linearizability.Models;

/// <summary>A request to a set.</summary>
/// <param name="Action">The operation.</param>
/// <param name="Element">The element; null only for a read.</param>
internal readonly record struct SetInput(SetAction Action, string? Element = null)
{
    /// <inheritdoc/>
    public override string ToString() => Action switch
    {
        SetAction.Read => "read",
        SetAction.Add => $"add {Element}",
        _ => $"remove {Element}",
    };
}
