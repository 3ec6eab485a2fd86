namespace Sampan.Simulation.Checks;

/// <summary>
/// Checks the owners of a lock or an election (I-78). The owner at a revision has the lowest create revision of the
/// queue, and new places have higher ones. So a later revision never has an owner with a lower create revision.
/// </summary>
internal sealed class OwnerChecker
{
    private readonly GroupHistory _history;
    private readonly string _queue;

    // The known owners, by revision.
    private readonly SortedList<long, long> _owners = [];

    /// <summary>Creates the checker of a queue without owners.</summary>
    public OwnerChecker(GroupHistory history, string queue)
    {
        _history = history;
        _queue = queue;
    }

    /// <summary>A client learned which place was the first at a revision, by its create revision.</summary>
    public void Owned(long revision, long created)
    {
        if (!_owners.TryAdd(revision, created) && _owners[revision] != created)
        {
            Fail(revision, created, revision, _owners[revision]);
        }

        var at = _owners.IndexOfKey(revision);
        if (at > 0 && _owners.Values[at - 1] > created)
        {
            Fail(_owners.Keys[at - 1], _owners.Values[at - 1], revision, created);
        }

        if (at + 1 < _owners.Count && _owners.Values[at + 1] < created)
        {
            Fail(revision, created, _owners.Keys[at + 1], _owners.Values[at + 1]);
        }
    }

    /// <summary>An owner lost its place, though its lease certainly existed.</summary>
    public void Lost(long created) =>
        _history.Fail("I-78", $"the place {created} lost the {_queue}, though its lease was alive");

    private void Fail(long revision, long created, long otherRevision, long other) => _history.Fail(
        "I-78", $"the {_queue} belonged to the place {created} at revision {revision}, and to {other} at "
        + $"{otherRevision}");
}
