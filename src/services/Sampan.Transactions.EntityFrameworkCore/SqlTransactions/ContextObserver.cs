using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;
using Sampan.Ambient;

namespace Sampan.SqlTransactions;

/// <summary>
/// Passes the events of all contexts in the process to a <see cref="ContextGuard"/>. An interceptor would miss each
/// context that the application has configured itself. Any thread.
/// </summary>
internal sealed class ContextObserver : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    // The subscription lasts as long as the process, because the observer has no state.
    private static readonly Lazy<IDisposable> _subscription =
        new(() => DiagnosticListener.AllListeners.Subscribe(new ContextObserver()));

    /// <summary>Begins to observe, unless it already does.</summary>
    public static void Start() => _ = _subscription.Value;

    /// <inheritdoc/>
    public void OnNext(DiagnosticListener value)
    {
        if (string.Equals(value.Name, DbLoggerCategory.Name, StringComparison.Ordinal))
        {
            value.Subscribe(this, IsEnabled);
        }
    }

    /// <inheritdoc/>
    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (FindOpen() is not { } transaction)
        {
            return;
        }

        // If another observer has enabled an event, this one gets it too.
        switch (value.Value)
        {
            case CommandEndEventData command when Is(value.Key, RelationalEventId.CommandInitialized):
                GuardOf(command.Context)?.OnCommand(CanChange(command.CommandSource));
                break;
            case StateChangedEventData change:
                GuardOf(change.EntityEntry.Context)?.OnTracked(IsChange(change.NewState));
                break;
            case EntityEntryEventData tracked when Is(value.Key, CoreEventId.StartedTracking):
                GuardOf(tracked.EntityEntry.Context)?.OnTracked(IsChange(tracked.EntityEntry.State));
                break;
            case TransactionEventData commit when Is(value.Key, RelationalEventId.TransactionCommitting):
                GuardOf(commit.Context)?.OnCommitting(commit.Transaction);
                break;
            case CommandErrorEventData error when Is(value.Key, RelationalEventId.CommandError):
                GuardOf(error.Context)?.OnFailure(error.Exception);
                break;
            case DbContextErrorEventData error when Is(value.Key, CoreEventId.SaveChangesFailed):
                GuardOf(error.Context)?.OnFailure(error.Exception);
                break;
        }

        ContextGuard? GuardOf(DbContext? context) => context is null ? null : new ContextGuard(transaction, context);
    }

    /// <inheritdoc/>
    public void OnCompleted()
    {
    }

    /// <inheritdoc/>
    public void OnError(Exception error)
    {
    }

    // An event cannot wait for an outcome, so a task that has outlived its transaction is outside of it.
    private static RunningTransaction? FindOpen() =>
        CurrentTransaction.Value is { IsOpen: true } transaction ? transaction : null;

    // EF Core remembers for a second whether commands are observed, so that answer must not depend on the caller.
    private static bool IsEnabled(string name) =>
        Is(name, RelationalEventId.CommandInitialized) || (IsAboutTransaction(name) && FindOpen() is not null);

    private static bool IsAboutTransaction(string name) => Is(name, CoreEventId.StartedTracking)
        || Is(name, CoreEventId.StateChanged)
        || Is(name, CoreEventId.SaveChangesFailed)
        || Is(name, RelationalEventId.CommandError)
        || Is(name, RelationalEventId.TransactionCommitting);

    private static bool Is(string name, EventId id) =>
        string.Equals(name, id.Name, StringComparison.Ordinal);

    private static bool IsChange(EntityState state) => state is not (EntityState.Unchanged or EntityState.Detached);

    private static bool CanChange(CommandSource source) =>
        source is not (CommandSource.LinqQuery or CommandSource.FromSqlQuery);
}
