using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>An <see cref="ICommandCatalog"/> that also knows which values of a command each member can read.</summary>
internal interface ICommandShapes
{
    /// <summary>
    /// Returns why a member could not read a forwarded command whole; null if all can. The store that has forwarded it
    /// may have started a moment ago, and may not know all members yet. Any thread.
    /// </summary>
    string? ObjectionTo(GroupId group, ReadOnlyMemory<byte> command);
}
