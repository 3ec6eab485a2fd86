namespace Sampan.Placement.Commands;

/// <summary>
/// Stops all decisions but repairs until a time; null ends a pause. Open goals continue. The result is whether
/// decisions are paused now.
/// </summary>
/// <param name="Until">The end of the pause.</param>
internal sealed record PauseDecisions(DateTimeOffset? Until) : ICommand<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        state.PausedUntil = Until > context.Time ? Until : null;
        return state.PausedUntil is not null;
    }
}
