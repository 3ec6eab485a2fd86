/// <summary>The state. Each instance of the service has a copy, in memory and on disk.</summary>
internal sealed class Stock
{
    /// <summary>The commands that change the state. Their names are stored, so they stay as they are.</summary>
    public static CommandSet<Stock> Commands => new CommandSet<Stock>().Command<Change>("change");

    public SortedDictionary<string, int> Items { get; } = new(StringComparer.Ordinal);
}

/// <summary>Adds to the stock of an item, or takes from it, and returns the new count.</summary>
internal sealed record Change(string Item, int Count) : ICommand<Stock, int>
{
    // Runs on each instance, so the result depends only on the state and the command.
    public int Apply(Stock state, CommandContext context)
    {
        var present = state.Items.GetValueOrDefault(Item);
        if (present + Count < 0)
        {
            throw new CommandException($"There are only {present} {Item}.");
        }

        return state.Items[Item] = present + Count;
    }
}
