namespace Sampan.Lives.Tests.Embedded;

/// <summary>The state of each group: the numbers of its commands, in their order.</summary>
internal class Journal
{
    public List<int> Entries { get; set; } = [];

    /// <summary>Returns the position of the new entry.</summary>
    internal sealed record Append(int Number) : ICommand<Journal, int>
    {
        public int Apply(Journal state, CommandContext context)
        {
            state.Entries.Add(Number >= 0 ? Number : throw new InvalidOperationException("a bug"));
            return state.Entries.Count - 1;
        }
    }
}
