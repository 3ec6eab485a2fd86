namespace Sampan.Engine;

/// <summary>The tree that a cursor reads: that of the engine or of a view.</summary>
internal interface IBTreeSource
{
    /// <summary>The current root.</summary>
    Node Root { get; }

    /// <summary>The blocks that contain the short values.</summary>
    byte[][] Blocks { get; }

    /// <summary>The number of keys.</summary>
    long Count { get; }

    /// <summary>Changes with every write. A cursor must seek again after a change.</summary>
    long Version { get; }
}
