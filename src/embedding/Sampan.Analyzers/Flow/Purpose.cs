namespace Sampan.Analyzers.Flow;

/// <summary>What an analysis looks for.</summary>
internal enum Purpose
{
    /// <summary>Clocks and random values in a command.</summary>
    Determinism,

    /// <summary>Refusals of a command after a change.</summary>
    Refusals,

    /// <summary>Changes of the fields of a state whose database has all of its data.</summary>
    Fields,

    /// <summary>Changes in a read, and objects of the state that it keeps.</summary>
    ReadInMemory,

    /// <summary>Objects of the state that a read keeps. It may change fields, such as a cache of statements.</summary>
    ReadOnDisk,
}
