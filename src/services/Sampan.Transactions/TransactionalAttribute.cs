using System.Data;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Runs each call of a message handler or a saga step in a transaction, behind the inbox. Sampan creates a scope,
/// begins the transaction, skips a duplicate call, constructs the class, calls it, saves and commits. An exception or a
/// refusal rolls back all changes and messages. After a conflict, the call runs again in a new scope.
/// </summary>
/// <typeparam name="TDatabase">
/// What <c>AddTransactions</c> has added and the class injects: a <c>DbContext</c>, a <c>DbConnection</c> or
/// <see cref="KeyTransaction"/>.
/// </typeparam>
[AttributeUsage(AttributeTargets.Class)]
public sealed class TransactionalAttribute<TDatabase> : Attribute, ITransactional
    where TDatabase : class
{
    /// <summary>
    /// The isolation level of this class. By default, it is the level of <c>AddTransactions</c>, which is
    /// <see cref="IsolationLevel.Serializable"/> unless you change it.
    /// </summary>
    public IsolationLevel Isolation { get; set; } = IsolationLevel.Unspecified;

    /// <inheritdoc/>
    Type ITransactional.Database => typeof(TDatabase);
}
