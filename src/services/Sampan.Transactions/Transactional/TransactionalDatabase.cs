namespace Sampan.Transactional;

/// <summary>A database of <c>AddTransactions</c>. The application has one such service for each.</summary>
/// <param name="Type">The key of its <see cref="ITransactionLoop"/>.</param>
internal sealed record TransactionalDatabase(Type Type);
