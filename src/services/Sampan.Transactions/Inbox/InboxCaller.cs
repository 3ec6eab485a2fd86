namespace Sampan.Inbox;

/// <summary>Finds the record of one call among the records that have its key.</summary>
/// <remarks>
/// The first call keeps the plain key, so version 0.4 finds a record for every call that has taken effect. The call of
/// each further owner takes the next free slot. A slot has a number instead of a name, so a renamed service meets its
/// earlier record, and cannot miss it.
/// </remarks>
internal sealed class InboxCaller(InboxCall call, InboxOwner owner, InboxNames names)
{
    /// <summary>The slot that has the plain key.</summary>
    public const int FirstSlot = 1;

    /// <summary>Whether the first slot needs no record of its owner, which saves a write.</summary>
    public bool IsImplied { get; init; }

    /// <summary>Whether the sender has copied the ID that Sampan has generated for a message of another type.</summary>
    public bool HasIdOfOtherType { get; init; }

    /// <summary>Returns the key or the step of a slot. No tenant has such a name, because '@' is escaped.</summary>
    public static string NameOfSlot(string plain, int slot) => slot == FirstSlot ? plain : $"{plain}/@{slot}";

    /// <summary>Returns the record of the owner for a new slot; null if it needs none.</summary>
    public string? RecordFor(int slot) => IsImplied && slot == FirstSlot ? null : owner.Write();

    /// <summary>Returns whether a slot that is in use is that of this call. Throws if that is unknown.</summary>
    /// <param name="record">The record of the slot's owner; null if it has none.</param>
    public bool Owns(string? record)
    {
        if (InboxOwner.Parse(record) is not { } recorded)
        {
            // The slot can be that of the other type, or version 0.4 has handled this very message.
            return HasIdOfOtherType ? throw RefuseCopiedId() : true;
        }

        var name = owner.NameOf(recorded);
        var outcome = owner.Decide(
            recorded,
            isAlias: names.States(InboxNames.Aliases, name, recorded.FullName),
            isShared: names.States(InboxNames.SharedWith, name, recorded.FullName));
        var hadHandler = recorded is { Kind: InboxOwner.Arrival.Message, Environment.Length: > 0 };
        if (outcome == InboxOwner.Outcome.Other && hadHandler && !call.HasHandlerOf(recorded.Environment))
        {
            throw RefuseMissingType(PlainText.Name(recorded.Environment));
        }

        return outcome == InboxOwner.Outcome.Unclear
            ? throw RefuseUnclear(PlainText.Name(name), PlainText.Name(recorded.NameOf(owner)))
            : outcome == InboxOwner.Outcome.Same;
    }

    private InvalidOperationException RefuseUnclear(string other, string own) => new(
        $"The inbox has the step {PlainText.Name(call.Step)} of {PlainText.Name(call.Id)} from \"{other}\", so it is "
        + $"unknown whether the call has taken effect for \"{own}\". If this service had that name before, or has "
        + $"taken over its work, add \"{other}\" to the setting {InboxNames.Aliases}. If that is a second service or "
        + $"environment that gets the same keys, add \"{other}\" to {InboxNames.SharedWith} instead.");

    private InvalidOperationException RefuseMissingType(string type) => new(
        $"The inbox has the ID {PlainText.Name(call.Id)} from a handler of {type}, which this group no longer has. So "
        + $"it is unknown whether the message of the type {PlainText.Name(owner.Name)} is a duplicate. If you have "
        + $"renamed the class, skip the message. Otherwise, keep a handler of {type}, which may do nothing.");

    private InvalidOperationException RefuseCopiedId() => new(
        $"The message of the type {PlainText.Name(owner.Name)} has the ID {call.Id}, which Sampan has generated for "
        + "another type. The inbox has that ID without a type, so it is unknown whether this message has been handled. "
        + "Let the sender give it an ID of its own, such as \"refund-\" and the other ID. Then skip this message, and "
        + "send it again unless it has taken effect.");
}
