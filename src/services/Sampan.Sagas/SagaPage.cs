namespace Sampan;

/// <summary>A page of <see cref="Saga{T}.ListAsync"/>.</summary>
/// <param name="Sagas">The sagas. A page can be short although more follow.</param>
/// <param name="Next">Pass this to get the next page; null after the last one.</param>
public sealed record SagaPage(IReadOnlyList<SagaResult> Sagas, string? Next);
