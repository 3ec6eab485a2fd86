namespace Sampan.Regions.Backups;

/// <summary>The message queue's part of one backup. One caller at a time, which must end it.</summary>
internal interface IMessageBackup
{
    /// <summary>Freezes the messages, and calls a function that freezes the keys. After false, it is retried.</summary>
    Task<bool> TryFreezeAsync(Func<Task<bool>> tryFreezeKeys);

    /// <summary>Passes the records to a receiver.</summary>
    Task SendAsync(Func<FrozenPart, Task> add);

    /// <summary>Lets the members delete the frozen files. It can be repeated.</summary>
    Task EndAsync();
}
