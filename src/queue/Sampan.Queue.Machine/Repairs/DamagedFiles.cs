namespace Sampan.Queue.Machine.Repairs;

/// <summary>The names of a region's files that wait for a repair. A restart forgets them. Any thread.</summary>
internal sealed class DamagedFiles
{
    // Guards the names.
    private readonly Lock _gate = new();
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);

    /// <summary>Adds a file, and returns whether its damage is new.</summary>
    public bool Add(string name)
    {
        lock (_gate)
        {
            return _names.Add(name);
        }
    }

    /// <summary>Removes a file that was repaired or deleted.</summary>
    public void Remove(string name)
    {
        lock (_gate)
        {
            _names.Remove(name);
        }
    }

    /// <summary>Returns the names in a fixed order.</summary>
    public string[] List()
    {
        lock (_gate)
        {
            return [.. _names];
        }
    }
}
