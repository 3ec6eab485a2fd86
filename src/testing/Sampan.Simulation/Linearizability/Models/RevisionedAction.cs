namespace Sampan.Linearizability.Models;

/// <summary>An operation on a key of a store with revisions.</summary>
internal enum RevisionedAction
{
    /// <summary>Reads a key.</summary>
    Get,

    /// <summary>Sets a key.</summary>
    Put,

    /// <summary>Deletes a key. Creates a revision only if the key exists.</summary>
    Delete,

    /// <summary>Sets a key if its mod revision is the expected one (0: if it does not exist).</summary>
    CompareAndPut,
}
