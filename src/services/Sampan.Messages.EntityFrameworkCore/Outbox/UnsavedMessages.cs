using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.Extensions.Logging;
using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>The unsaved messages of one context, each with the transaction in which it was sent.</summary>
internal sealed class UnsavedMessages(DbContext context)
{
    private readonly List<Entry> _entries = [];
    private readonly List<FailedAttempt> _attempts = [];
    private EventHandler<EntityStateChangedEventArgs>? _onChanged;

    // The last transaction that this context has begun. It does not learn how a transaction of another context ends.
    private Guid? _own;

    // How many savepoints the application has created in that transaction: now, and when it last accepted changes.
    private int _savepoints;
    private int? _acceptedAt;

    /// <summary>How many messages there are.</summary>
    public int Count => _entries.Count;

    /// <summary>The messages, in the order in which they were sent.</summary>
    public List<OutgoingMessage> All => _entries.ConvertAll(entry => entry.Message);

    private Guid? Current => context.Database.CurrentTransaction?.TransactionId == _own ? _own : null;

    /// <summary>Adds a message.</summary>
    public void Add(OutgoingMessage message) => _entries.Add(new(message, _savepoints) { Transaction = Current });

    /// <summary>Removes all messages.</summary>
    public void Clear()
    {
        _entries.Clear();
        _attempts.Clear();
    }

    /// <summary>Notes that the context accepts its changes, so a retry would not save them again.</summary>
    public void OnAccepted() => _acceptedAt = _savepoints;

    /// <summary>
    /// Removes the messages that ended with a failed attempt, and returns their number. Throws and removes nothing if
    /// changes of a rolled-back message may remain.
    /// </summary>
    public int BeginSave(ILogger logger)
    {
        // A transaction that is disposed without a commit raises no event.
        RollBack(entry => entry.Transaction != Current, losesChanges: _acceptedAt is not null);
        var later = _entries.Where(entry => entry.Attempt is null).Select(entry => entry.Message).ToList();
        var ended = new HashSet<Entry>();
        foreach (var group in _entries.GroupBy(entry => (entry.Attempt, entry.IsRolledBack)))
        {
            var messages = group.Select(entry => entry.Message).ToList();
            var keeps = group.Key switch
            {
                (null, _) => true,
                (var attempt, false) => attempt.Keeps(messages, later),
                (var attempt, true) => attempt.KeepsAfterRollback(messages, later, group.All(one => one.IsRepeatable))
                    ?? throw Unclear(messages[0]),
            };
            if (keeps == false)
            {
                ended.UnionWith(group);
            }
            else if (keeps is null || group.Any(entry => entry.IsUnclear))
            {
                // Correct applications rely on this, such as one that gives up only an unrelated change.
                Messaging.Log.Doubtful(logger, messages[0].Topic);
            }
        }

        _attempts.Clear();
        _entries.RemoveAll(ended.Contains);
        _entries.ForEach(entry => entry.EnterSave(Current, _savepoints));
        return ended.Count;
    }

    /// <summary>Notes that the save of all messages has failed.</summary>
    public void OnSaveFailed(Exception failure)
    {
        var attempt = Watch(isConflict: failure is DbUpdateConcurrencyException);
        _entries.ForEach(entry => entry.Attempt = attempt);
    }

    /// <summary>Notes a commit. Returns a message of that transaction which the application has not saved.</summary>
    public OutgoingMessage? OnCommitted(Guid transaction)
    {
        var own = _entries.FindAll(entry => entry.Transaction == transaction);
        own.ForEach(entry => entry.Transaction = null);

        // Later interceptors can send messages while the committed transaction is still the current one.
        _own = null;
        return own.Find(entry => !entry.WasInSave)?.Message;
    }

    /// <summary>Notes that no earlier transaction can commit anymore.</summary>
    /// <param name="next">The transaction that the context has just begun, if any.</param>
    public void OnTransactionsEnded(Guid? next)
    {
        RollBack(_ => true, losesChanges: _acceptedAt is not null);
        (_own, _savepoints, _acceptedAt) = (next, 0, null);
    }

    /// <summary>Notes a new savepoint.</summary>
    public void OnSavepointCreated() => _savepoints++;

    /// <summary>
    /// Notes a rollback to a savepoint. EF Core does not tell to which one, so it is unclear what happens to a message
    /// that was sent between two savepoints.
    /// </summary>
    public void OnRolledBackToSavepoint()
    {
        RollBack(entry => entry.Savepoints == _savepoints, losesChanges: _acceptedAt > 0);
        _entries.ForEach(entry => entry.IsUnclear |= entry is { Transaction: not null, Savepoints: > 0 });
    }

    private static InvalidOperationException Unclear(OutgoingMessage message) => new(
        $"A message for {message.Topic} was rolled back, but the context may still have the changes that it "
        + "describes. Nothing was saved. Call ChangeTracker.Clear() after a rollback, and then make the changes and "
        + "call Send again.");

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

    private void RollBack(Predicate<Entry> isAffected, bool losesChanges)
    {
        FailedAttempt? attempt = null;
        foreach (var entry in _entries.FindAll(entry => entry.Transaction is not null && isAffected(entry)))
        {
            entry.Attempt ??= attempt ??= Watch(isConflict: false);
            (entry.Transaction, entry.IsRolledBack, entry.IsUnclear) = (null, true, false);
            entry.IsRepeatable = entry.WasInSave && !losesChanges;
        }
    }

    private sealed class Entry(OutgoingMessage message, int savepoints)
    {
        public OutgoingMessage Message => message;

        // How many savepoints the transaction had before the message.
        public int Savepoints { get; private set; } = savepoints;

        // Null if the message was sent outside of a transaction, or if its transaction is known to have ended.
        public Guid? Transaction { get; set; }

        public FailedAttempt? Attempt { get; set; }

        public bool IsRolledBack { get; set; }

        public bool IsUnclear { get; set; }

        public bool IsRepeatable { get; set; }

        public bool WasInSave { get; private set; }

        // A message that has outlasted a rollback belongs to the transaction of the retry.
        public void EnterSave(Guid? transaction, int savepoints)
        {
            (Transaction, Savepoints) = IsRolledBack ? (transaction, savepoints) : (Transaction, Savepoints);
            (Attempt, IsRolledBack, IsUnclear, WasInSave) = (null, false, false, true);
        }
    }
}
