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
        if (CurrentTransaction.Value is { IsOpen: false } && IsChange(value))
        {
            WaitForCommit();
        }

        if (FindOpen() is not { } transaction)
        {
            return;
        }

        // If another observer has enabled an event, this one gets it too.
        switch (value.Value)
        {
            case CommandEndEventData command when Is(value.Key, RelationalEventId.CommandInitialized):
                GuardOf(command.Context)?.OnCommand(command);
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
            case TransactionEventData when Is(value.Key, RelationalEventId.RolledBackToTransactionSavepoint):
                transaction.NoteSavepointRollback();
                break;
            case CommandErrorEventData error when Is(value.Key, RelationalEventId.CommandError):
                GuardOf(error.Context)?.OnFailure(error.Exception);
                break;
            case DbContextErrorEventData error when Is(value.Key, CoreEventId.SaveChangesFailed):
                GuardOf(error.Context)?.OnFailure(error.Exception);
                break;
            case DbContextEventData disposed when Is(value.Key, CoreEventId.ContextDisposed):
                GuardOf(disposed.Context)?.OnDisposing();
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

    private static RunningTransaction? FindOpen() =>
        CurrentTransaction.Value is { IsOpen: true } transaction ? transaction : null;

    // The task has outlived the code of its transaction. An event is synchronous, so it blocks during the commit.
#pragma warning disable RS0030, VSTHRD002
    private static void WaitForCommit() => CurrentTransaction.FindOpenAsync().AsTask().GetAwaiter().GetResult();
#pragma warning restore RS0030, VSTHRD002

    // EF Core remembers for a second whether commands are observed, so that answer must not depend on the caller.
    private static bool IsEnabled(string name) =>
        Is(name, RelationalEventId.CommandInitialized)
        || (CurrentTransaction.Value is not null && IsAboutTransaction(name));

    private static bool IsAboutTransaction(string name) => Is(name, CoreEventId.StartedTracking)
        || Is(name, CoreEventId.StateChanged)
        || Is(name, CoreEventId.SaveChangesFailed)
        || Is(name, CoreEventId.ContextDisposed)
        || Is(name, RelationalEventId.CommandError)
        || Is(name, RelationalEventId.RolledBackToTransactionSavepoint)
        || Is(name, RelationalEventId.TransactionCommitting);

    private static bool Is(string name, EventId id) =>
        string.Equals(name, id.Name, StringComparison.Ordinal);

    private static bool IsChange(EntityState state) => state is not (EntityState.Unchanged or EntityState.Detached);

    private static bool IsChange(KeyValuePair<string, object?> value) => value.Value switch
    {
        CommandEndEventData command when Is(value.Key, RelationalEventId.CommandInitialized) =>
            ContextGuard.CanChange(command),
        StateChangedEventData change => IsChange(change.NewState),
        EntityEntryEventData tracked when Is(value.Key, CoreEventId.StartedTracking) =>
            IsChange(tracked.EntityEntry.State),
        _ => false,
    };
}
