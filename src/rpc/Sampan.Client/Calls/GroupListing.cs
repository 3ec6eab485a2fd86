namespace Sampan.Calls;

/// <summary>The groups of an application on all its stores.</summary>
/// <param name="Groups">The groups, in ascending order.</param>
/// <param name="SilentStores">The stores that have not answered. They may have further groups.</param>
/// <param name="HasKeyValues">Whether the stores also have a key-value store.</param>
internal sealed record GroupListing(IReadOnlyList<ulong> Groups, IReadOnlyList<ulong> SilentStores, bool HasKeyValues);
