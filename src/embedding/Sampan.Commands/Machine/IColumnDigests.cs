using Sampan.Json;

namespace Sampan.Machine;

/// <summary>
/// A state on disk whose digest Sampan defines. Unlike that of an <see cref="IComparableState"/>, it is the same in all
/// builds of an application, which compare the columns that both have.
/// </summary>
internal interface IColumnDigests
{
    /// <summary>The size of the data up to which <see cref="TryDigest"/> computes a digest.</summary>
    const long SmallBytes = 8 * 1024 * 1024;

    /// <summary>Returns the digest of the data with the open transaction; null if the data is large.</summary>
    StateDigest? TryDigest();

    /// <summary>Freezes the committed data, under the rules of <see cref="IComparableState.BeginDigest"/>.</summary>
    Func<CancellationToken, StateDigest> BeginDigest();
}
