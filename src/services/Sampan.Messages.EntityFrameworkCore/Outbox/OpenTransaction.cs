namespace Sampan.Outbox;

/// <summary>The transaction of a connection, which several contexts can share. It is not thread-safe.</summary>
internal sealed class OpenTransaction
{
    /// <summary>The unsaved messages that any context has sent in it.</summary>
    public HashSet<UnsavedMessage> Messages { get; } = [];

    /// <summary>How many savepoints the application has created.</summary>
    public int Savepoints { get; set; }

    /// <summary>
    /// Notes a rollback. EF Core does not tell to which savepoint, so it is unclear what happens to a message that was
    /// sent between two savepoints.
    /// </summary>
    public void OnRolledBack(bool isToSavepoint)
    {
        foreach (var message in Messages)
        {
            message.IsUndone |= !isToSavepoint || message.Savepoints == Savepoints;
            message.IsUnclear |= message.Savepoints > 0;
            message.IsStored = false;
        }
    }

    /// <summary>Notes the commit. Returns a message that the application has not tried to save.</summary>
    public UnsavedMessage? OnCommitted()
    {
        var left = Messages.ToList();
        left.ForEach(message => message.Leave());
        return left.Find(message => message is { NeedsSave: true, WasInSave: false });
    }
}
