namespace Sampan.Analyzers.Flow;

/// <summary>The ways in which a call ends.</summary>
internal sealed class CallExits
{
    /// <summary>The end of the paths on which the command has not changed the state, if there are any.</summary>
    public Point? Unchanged { get; private set; }

    /// <summary>The end of the other paths that return.</summary>
    public Point? Changed { get; private set; }

    public HashSet<Refusal> Refusals { get; } = [];

    /// <summary>Whether the call itself can write to the state.</summary>
    public bool Writes { get; set; }

    public void Add(Point? end)
    {
        if (end is { State.IsChanged: true })
        {
            Changed = end.Join(Changed);
        }
        else if (end is not null)
        {
            Unchanged = end.Join(Unchanged);
        }
    }

    /// <summary>Adds another method that the same virtual call can run.</summary>
    public void Add(CallExits other)
    {
        Add(other.Unchanged);
        Add(other.Changed);
        Refusals.UnionWith(other.Refusals);
        Writes |= other.Writes;
    }
}
