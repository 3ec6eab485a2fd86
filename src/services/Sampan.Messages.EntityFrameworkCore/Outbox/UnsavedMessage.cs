using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>A message in a context, and what has happened since the application sent it.</summary>
internal sealed class UnsavedMessage(OutgoingMessage message)
{
    private OpenTransaction? _open;

    /// <summary>The message.</summary>
    public OutgoingMessage Message => message;

    /// <summary>Null if it was sent outside of a transaction, or if its transaction is known to have ended.</summary>
    public Guid? Transaction { get; private set; }

    /// <summary>Whether its context has begun that transaction, and did not get it with UseTransaction.</summary>
    public bool IsOwn { get; private set; }

    /// <summary>How many savepoints the transaction had before the message.</summary>
    public int Savepoints { get; private set; }

    /// <summary>The changes of the context when a save or the transaction failed.</summary>
    public FailedAttempt? Attempt { get; set; }

    /// <summary>Whether its context has rolled it back.</summary>
    public bool IsRolledBack { get; set; }

    /// <summary>Whether a shared transaction has rolled it back. The changes at that time are unknown.</summary>
    public bool IsUndone { get; set; }

    /// <summary>Whether it was outside of a transaction when something failed, which may cause a retry.</summary>
    public bool IsInterrupted { get; set; }

    /// <summary>Whether its context has begun a transaction since it was sent.</summary>
    public bool PrecedesTransaction { get; set; }

    /// <summary>Whether it may have been rolled back or sent again.</summary>
    public bool IsUnclear { get; set; }

    /// <summary>Whether one save had this message and all changes that were rolled back.</summary>
    public bool IsRepeatable { get; set; }

    /// <summary>Whether a save has tried to store it.</summary>
    public bool WasInSave { get; set; }

    /// <summary>Whether a save has stored it without accepting the changes.</summary>
    public bool IsStored { get; set; }

    /// <summary>Whether a commit would leave it behind.</summary>
    public bool NeedsSave => !IsStored && !IsRolledBack && !IsUndone;

    /// <summary>Makes it part of a transaction.</summary>
    public void Join(OpenTransaction open, Guid transaction, bool isOwn)
    {
        (_open, Transaction, IsOwn, Savepoints) = (open, transaction, isOwn, open.Savepoints);
        open.Messages.Add(this);
    }

    /// <summary>Removes it from its transaction.</summary>
    public void Leave()
    {
        _open?.Messages.Remove(this);
        (_open, Transaction, IsOwn) = (null, null, false);
    }
}
