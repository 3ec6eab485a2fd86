using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Sampan.Ambient;
using Sampan.Outbox;
using static Sampan.SqlTransactions.ContextRules;

namespace Sampan.SqlTransactions;

/// <summary>Applies the <see cref="ContextRules"/> to an event of a context in an open transaction.</summary>
internal readonly struct ContextGuard(RunningTransaction transaction, DbContext context)
{
    // The attempt, if the context is the one that Sampan saves.
    private SqlAttempt? Own => transaction is SqlAttempt { Session: ContextSession session } attempt
        && ReferenceEquals(session.Context, context)
            ? attempt
            : null;

    /// <summary>Returns whether a command can change data.</summary>
    public static bool CanChange(CommandEndEventData command) => command.CommandSource switch
    {
        CommandSource.LinqQuery => false,
        CommandSource.FromSqlQuery => RawQueries.CanChange(command.Command.CommandText),
        _ => true,
    };

    /// <summary>Throws if the context must not run a command.</summary>
    public void OnCommand(CommandEndEventData command)
    {
        if (Own is not { Session: ContextSession session } attempt)
        {
            Require(CanChange(command));
            return;
        }

        // After a deadlock, MySQL would commit each further statement by itself.
        if (attempt.Failure is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        session.RequireCurrent();
    }

    /// <summary>Throws if the context must not track an entity, and checks later that it has no unsaved ones.</summary>
    public void OnTracked(bool isChange)
    {
        if (Own is not null)
        {
            return;
        }

        Require(isChange);

        // A lambda cannot use the members of a struct.
        var running = transaction;
        var watched = context;
        var lease = context.ContextId;
        running.TryJoin(() =>
        {
            if (running.StateOf<HashSet<DbContextId>>(typeof(ContextGuard)).Add(lease))
            {
                running.AddCheck(() => RequireSaved(watched, lease));
            }
        });
    }

    /// <summary>Fails the attempt if a context on its connection is disposed with unsaved changes.</summary>
    public void OnDisposing()
    {
        // A context that has tracked nothing may not even be configured.
        var running = transaction;
        var lease = context.ContextId;
        var isWatched = false;
        running.TryJoin(() => isWatched = running.StateOf<HashSet<DbContextId>>(typeof(ContextGuard)).Contains(lease));
        if (isWatched && FindRelation() == Relation.SameConnection && context.ChangeTracker.HasChanges())
        {
            // An exception here would replace one that the code is throwing.
            var refusal = RefuseUnsaved(context);
            running.AddCheck(() => throw refusal);
        }
    }

    /// <summary>Refuses a commit of the running transaction by its code.</summary>
    public void OnCommitting(DbTransaction committed)
    {
        if (transaction is SqlAttempt attempt && attempt.Session?.Transaction == committed)
        {
            var refusal = new InvalidOperationException(SqlSession.EndedByCode);
            attempt.Fail(refusal);
            throw refusal;
        }
    }

    /// <summary>Notes a conflict, which the code may catch.</summary>
    public void OnFailure(Exception failure)
    {
        if (transaction is SqlAttempt attempt && SqlDatabase.HasConflict(failure, attempt.Dialect)
            && FindRelation() is Relation.Own or Relation.SameConnection)
        {
            attempt.Fail(failure);
        }
    }

    private static void RequireSaved(DbContext context, DbContextId lease)
    {
        try
        {
            // A pool can have given a disposed context to other code.
            var tracker = context.ChangeTracker;
            if (context.ContextId != lease || !tracker.HasChanges())
            {
                return;
            }
        }
        catch (ObjectDisposedException)
        {
            return;
        }

        throw RefuseUnsaved(context);
    }

    private static InvalidOperationException RefuseUnsaved(DbContext context) => CurrentTransaction.Refuse(
        $"The code has changed a {context.GetType().Name} that its transaction does not save. If that context uses "
        + "the connection of the transaction, call its SaveChangesAsync.");

    private void Require(bool isChange)
    {
        var relation = FindRelation();
        if (Allows(relation, isChange))
        {
            return;
        }

        var name = context.GetType().Name;
        throw CurrentTransaction.Refuse(relation == Relation.SameDatabase
            ? $"The code uses a {name} that is outside of its transaction, such as one of its caller, of a factory or "
                + "of a second registration. Use the context or the connection that AddTransactions has added, from "
                + "the parameters of the code or its class. Register an interface of a context with "
                + $"AddScoped<IName>(services => services.GetRequiredService<{name}>())."
            : $"The code changes a {name}, but its transaction belongs to another database, so the change would be "
                + "lost, or stay after a rollback and be repeated after a conflict. Send a message to a handler with "
                + $"[Transactional<{name}>] instead.");
    }

    private Relation FindRelation()
    {
        if (Own is not null)
        {
            return Relation.Own;
        }

        if (transaction is not SqlAttempt { Session.Transaction.Connection: { } running }
            || !context.Database.IsRelational())
        {
            return Relation.Elsewhere;
        }

        var connection = context.Database.GetDbConnection();
        if (connection == running)
        {
            return Relation.SameConnection;
        }

        return KnownAddresses.HaveSameDatabase(connection, running) ? Relation.SameDatabase : Relation.Elsewhere;
    }
}
