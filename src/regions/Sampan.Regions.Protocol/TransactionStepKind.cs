namespace Sampan.Regions.Protocol;

/// <summary>What a <see cref="TransactionStep"/> does. The values are in logs.</summary>
internal enum TransactionStepKind : byte
{
    /// <summary>Executes a whole write whose keys are in this region.</summary>
    Write = 1,

    /// <summary>Checks the operations, and stores their effects as intents.</summary>
    Prepare = 2,

    /// <summary>Executes the operations at the home, which commits the write.</summary>
    Decide = 3,

    /// <summary>Only checks the operations at the home, because one in another region has failed.</summary>
    Probe = 4,

    /// <summary>Applies the intents of some keys, or drops them if the revision is 0.</summary>
    Resolve = 5,

    /// <summary>Returns the revision of a committed write. Otherwise it aborts the write, and returns 0.</summary>
    Ask = 6,

    /// <summary>Deletes the record. The sender has resolved all intents of a committed write.</summary>
    Forget = 7,

    /// <summary>Keeps the views of the snapshot with this ID longer.</summary>
    RenewView = 8,

    /// <summary>Frees the views of the snapshot with this ID.</summary>
    ReleaseView = 9,
}
