using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Sampan.Base;
using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>The unsaved messages of one context, each with the transaction in which it was sent.</summary>
internal sealed class UnsavedMessages(DbContext context)
{
    private readonly List<UnsavedMessage> _entries = [];
    private readonly List<FailedAttempt> _attempts = [];
    private EventHandler<EntityStateChangedEventArgs>? _onChanged;

    // The last transaction that this context has begun.
    private Guid? _own;
    private Guid? _disposed;

    // Later interceptors can send messages while the committed transaction is still the current one.
    private Guid? _committed;
    private bool _isInterrupted;

    // How many savepoints the application has created in that transaction: now, and when it last accepted changes.
    private int _savepoints;
    private int? _acceptedAt;

    /// <summary>How many messages there are.</summary>
    public int Count => _entries.Count;

    /// <summary>The messages, in the order in which they were sent.</summary>
    public List<OutgoingMessage> All => _entries.ConvertAll(entry => entry.Message);

    /// <summary>A message that a commit would leave behind.</summary>
    public UnsavedMessage? Unstored => _entries.Find(entry => entry.NeedsSave);

    /// <summary>The saves of transactions that did not commit.</summary>
    public RolledBackSaves RolledBack { get; } = new(context);

    /// <summary>Whether the context is in a transaction that it has begun.</summary>
    public bool IsInOwnTransaction => _own is not null && _own == Current;

    private Guid? Current => context.Database.CurrentTransaction?.TransactionId is { } id && id != _committed
        ? id
        : null;

    /// <summary>Adds a message.</summary>
    public void Add(OutgoingMessage message)
    {
        if (_own is not null && _own != _disposed && Current is null)
        {
            // The transaction was disposed without a commit, which raises no event.
            _disposed = _own;
            OnInterrupted();
        }

        if (_isInterrupted && Current is null)
        {
            // This can be a retry of the code that sent an earlier message. A retry can generate another key.
            _entries.ForEach(entry => entry.IsUnclear |= entry.IsInterrupted
                && FailedAttempt.KindOf(entry.Message) with { Key = message.Key } == FailedAttempt.KindOf(message));
        }

        _entries.Add(new(message));
        Join(_entries[^1]);
    }

    /// <summary>Removes all messages.</summary>
    public void Clear()
    {
        _isInterrupted = false;
        _entries.ForEach(entry => entry.Leave());
        _entries.Clear();
        _attempts.Clear();
    }

    /// <summary>Notes that the context accepts its changes, so a retry would not save them again.</summary>
    public void OnAccepted() => _acceptedAt = _savepoints;

    /// <summary>
    /// Removes the messages that ended with a failed attempt, and returns their number. Throws and removes nothing if
    /// changes of a rolled-back message may remain, or if a strict outbox has any doubt.
    /// </summary>
    public int BeginSave(MessageOutbox outbox)
    {
        // A transaction that is disposed without a commit raises no event.
        RollBack(entry => entry.Transaction != Current, losesChanges: _acceptedAt is not null);
        var ended = _entries.Where(entry => entry.IsUndone).ToHashSet();
        if (ended.Count > 0 && FailedAttempt.HasChanges(context))
        {
            ended.Clear();
        }

        var later = _entries.Where(entry => entry.Attempt is null && !entry.IsUndone)
            .Select(entry => entry.Message).ToList();
        foreach (var group in _entries.Except(ended).ToLookup(entry => (entry.Attempt, entry.IsRolledBack)))
        {
            var messages = group.Select(entry => entry.Message).ToList();
            var keeps = group.Key switch
            {
                (null, _) => true,
                (var attempt, false) => attempt.Keeps(messages, later),
                (var attempt, true) => attempt.KeepsAfterRollback(messages, later, group.All(one => one.IsRepeatable))
                    ?? throw Unclear(messages[0]),
            };

            var isStrict = outbox.Defaults.Has(DefaultCase.DoubtfulOutboxMessage);

            // An entity that was reloaded and changed again can have another change than the message describes.
            // A strict commit saves all messages, so one that has outlasted a transaction was rolled back with it.
            var isDoubtful = keeps is null || (RolledBack.IsStale && IsInOwnTransaction) || (isStrict
                && (group.Key.Attempt is { HasReset: true }
                    || (Current is null && group.Any(entry => entry.PrecedesTransaction))));
            if (keeps == false)
            {
                ended.UnionWith(group);
            }
            else if (group.FirstOrDefault(entry => isDoubtful || IsDoubtful(entry))?.Message is { } message)
            {
                // Correct applications rely on the save, such as one that gives up only an unrelated change.
                Messaging.Log.Doubtful(outbox.Logger, isStrict ? throw Doubtful(message) : message.Topic);
            }
        }

        _attempts.Clear();
        ended.ToList().ForEach(entry => entry.Leave());
        _entries.RemoveAll(ended.Contains);
        _entries.ForEach(EnterSave);
        if (IsInOwnTransaction)
        {
            _entries.ForEach(entry => RolledBack.OnMessage(entry.Message.Topic));
        }

        return ended.Count;
    }

    /// <summary>Notes that a save has stored all messages.</summary>
    public void OnStored() => _entries.ForEach(entry => entry.IsStored = true);

    /// <summary>Notes that the save of all messages has failed.</summary>
    public void OnSaveFailed(Exception failure)
    {
        var attempt = Watch(isConflict: failure is DbUpdateConcurrencyException);
        _entries.ForEach(entry => entry.Attempt = attempt);
    }

    /// <summary>Notes a commit.</summary>
    public void OnCommitted(Guid transaction)
    {
        (_own, _committed) = (null, transaction);
        RolledBack.Reset();
    }

    /// <summary>Notes a failure after which the application may run its code again.</summary>
    public void OnInterrupted()
    {
        _isInterrupted = _entries.Count > 0;
        _entries.ForEach(entry => entry.IsInterrupted |= entry is { Transaction: null, IsRolledBack: false });
    }

    /// <summary>Notes that no earlier transaction can commit anymore.</summary>
    /// <param name="next">The transaction that the context has just begun, if any.</param>
    public void OnTransactionsEnded(Guid? next)
    {
        if (_own is not null)
        {
            OnInterrupted();
            _entries.ForEach(entry => entry.IsStored = false);
        }

        RollBack(_ => true, losesChanges: _acceptedAt is not null);
        (_own, _savepoints, _acceptedAt) = (next, 0, null);
        if (next is not null)
        {
            RolledBack.OnBegun();
            _entries.ForEach(entry => entry.PrecedesTransaction = true);
        }
    }

    /// <summary>Notes a new savepoint.</summary>
    public void OnSavepointCreated() => _savepoints++;

    /// <summary>Notes a rollback to a savepoint, after the <see cref="OpenTransaction"/> has done so.</summary>
    public void OnRolledBackToSavepoint() => RollBack(entry => entry.IsUndone, losesChanges: _acceptedAt > 0);

    private static InvalidOperationException Doubtful(OutgoingMessage message) => new(
        $"The context has a message for {message.Topic} from an earlier attempt or transaction, which may no longer "
        + "match the changes. Nothing was saved. Call ChangeTracker.Clear() after a failure, and then make the changes "
        + "and call Send again.");

    private static InvalidOperationException Unclear(OutgoingMessage message) => new(
        $"A message for {message.Topic} was rolled back, but the context may still have the changes that it "
        + "describes. Nothing was saved. Call ChangeTracker.Clear() after a rollback, and then make the changes and "
        + "call Send again.");

    // A context that has left a shared transaction cannot tell whether that transaction was disposed.
    private bool IsDoubtful(UnsavedMessage entry) =>
        entry.IsUnclear || entry.IsUndone || (entry.Transaction is { } joined && joined != Current);

    private void Join(UnsavedMessage entry)
    {
        entry.Leave();
        if (Current is { } current)
        {
            entry.Join(context.GetService<TransactionEvents>().TransactionOf(context), current, current == _own);
        }
    }

    private void EnterSave(UnsavedMessage entry)
    {
        // A message that has outlasted a rollback belongs to the transaction of the retry.
        if (entry.IsRolledBack || entry.IsUndone)
        {
            Join(entry);
        }

        entry.IsRolledBack = entry.IsUndone = entry.IsUnclear = false;
        (entry.Attempt, entry.WasInSave) = (null, true);
    }

    private FailedAttempt Watch(bool isConflict)
    {
        context.ChangeTracker.StateChanged -= _onChanged ??= (_, change) =>
        {
            if (change.NewState is EntityState.Unchanged or EntityState.Detached)
            {
                _attempts.ForEach(attempt => attempt.OnReset(change.Entry));
            }
        };
        context.ChangeTracker.StateChanged += _onChanged;
        _attempts.Add(new FailedAttempt(context, isConflict));
        return _attempts[^1];
    }

    private void RollBack(Predicate<UnsavedMessage> isAffected, bool losesChanges)
    {
        FailedAttempt? attempt = null;
        foreach (var entry in _entries.FindAll(entry => entry.IsOwn && isAffected(entry)))
        {
            entry.Attempt ??= attempt ??= Watch(isConflict: false);
            entry.Leave();
            (entry.IsRolledBack, entry.IsUndone, entry.IsUnclear) = (true, false, false);
            entry.IsRepeatable = entry.WasInSave && !losesChanges;
        }
    }
}
