using System.Data;

namespace Sampan.Transactional;

/// <summary>What a <see cref="TransactionalAttribute{TDatabase}"/> states, without its type parameter.</summary>
internal interface ITransactional
{
    /// <summary>The type that <c>AddTransactions</c> has added.</summary>
    Type Database { get; }

    /// <summary>The isolation level; <see cref="IsolationLevel.Unspecified"/> for that of the database.</summary>
    IsolationLevel Isolation { get; }
}
