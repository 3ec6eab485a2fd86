namespace Sampan.SqlTransactions;

/// <summary>Decides what a context may do while a transaction is running.</summary>
internal static class ContextRules
{
    /// <summary>How a context is related to the transaction.</summary>
    public enum Relation
    {
        /// <summary>Sampan saves and commits it.</summary>
        Own = 0,

        /// <summary>It uses the connection of the transaction, but the code must save it.</summary>
        SameConnection = 1,

        /// <summary>It has another connection to the database of the transaction.</summary>
        SameDatabase = 2,

        /// <summary>It has another address. That can still be the same database, for example behind a proxy.</summary>
        Elsewhere = 3,
    }

    /// <summary>Returns whether a context may run a command or track an entity.</summary>
    /// <param name="relation">The relation of the context.</param>
    /// <param name="isChange">Whether the command can change data, or the entity has a change.</param>
    public static bool Allows(Relation relation, bool isChange) => relation switch
    {
        Relation.Own or Relation.SameConnection => true,

        // Its reads would miss the changes of the transaction, and would not be serializable.
        Relation.SameDatabase => false,
        _ => !isChange,
    };
}
