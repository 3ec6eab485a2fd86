namespace Sampan.Server;

/// <summary>The memory of the process.</summary>
internal interface IProcessMemory
{
    /// <summary>The bytes of all objects, also of those that are no longer used.</summary>
    long AllocatedBytes { get; }

    /// <summary>The bytes of the objects that the last complete garbage collection kept.</summary>
    long KeptBytes { get; }

    /// <summary>The bytes of the objects that were left after the last collection of any generation.</summary>
    long SurvivedBytes { get; }

    /// <summary>How long all garbage collections together have stopped the process.</summary>
    TimeSpan TotalPauses { get; }

    /// <summary>The bytes of all objects that were ever created.</summary>
    long TotalAllocatedBytes { get; }

    /// <summary>Starts a complete garbage collection beside the program.</summary>
    void Collect();

    /// <summary>
    /// Removes the gaps between objects and returns the free memory to the operating system. The process stops
    /// meanwhile.
    /// </summary>
    void Compact();

    /// <summary>Returns the memory that native libraries have freed to the operating system.</summary>
    void TrimNative();
}
