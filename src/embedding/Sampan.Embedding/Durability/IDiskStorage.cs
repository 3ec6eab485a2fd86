namespace Sampan.Durability;

/// <summary>A <see cref="DiskStorage{TState}"/> of any state. Disposal discards what is not committed.</summary>
internal interface IDiskStorage : IDisposable
{
    /// <summary>Whether it has work for the end of a step, such as a commit. Other threads may see it late.</summary>
    bool NeedsStep { get; }
}
