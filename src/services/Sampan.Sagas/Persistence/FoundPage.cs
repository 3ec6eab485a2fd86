using Sampan.Records;

namespace Sampan.Persistence;

/// <summary>A page of a list of sagas.</summary>
/// <param name="Sagas">The sagas. A page can be short or empty although more follow.</param>
/// <param name="Next">The position of the next page; null if there is none.</param>
internal sealed record FoundPage(IReadOnlyList<FoundSaga> Sagas, string? Next);
