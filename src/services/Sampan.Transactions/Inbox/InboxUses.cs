using Sampan.Transactional;

namespace Sampan.Inbox;

/// <summary>
/// The transactions that the application runs for one arrival of a call. The inbox has one record for the call, so it
/// would skip a second transaction in the same database as a duplicate. Any thread.
/// </summary>
internal sealed class InboxUses
{
    // Guards the fields below, and the properties of the uses.
    private readonly Lock _gate = new();
    private readonly List<Use> _uses = [];
    private WorkResult? _refusal;

    private enum UseState
    {
        Running = 0,
        Done = 1,
        Failed = 2,
        Refused = 3,
    }

    /// <summary>What the inboxes have done so far.</summary>
    public InboxSummary Summary
    {
        get
        {
            lock (_gate)
            {
                return new InboxSummary(
                    HasCommit: _uses.Exists(use => use.State == UseState.Done),
                    HasDoubt: _uses.Exists(use => use.State is UseState.Running or UseState.Failed),
                    _refusal?.Refusal);
            }
        }
    }

    /// <summary>Runs a transaction, unless an earlier one has refused the call.</summary>
    /// <param name="target">
    /// The database as the application names it. A transaction with the target of a failed one is its retry.
    /// </param>
    /// <param name="run">Runs the transaction, which passes its inbox to the action before it uses that inbox.</param>
    public async Task<WorkResult> RunAsync(InboxPlace target, Func<Action<InboxPlace>, Task<WorkResult>> run)
    {
        var use = new Use(target);
        lock (_gate)
        {
            if (_refusal is not null)
            {
                return _refusal;
            }

            _uses.RemoveAll(earlier => earlier.State == UseState.Failed && earlier.Target == target);
            _uses.Add(use);
        }

        WorkResult? answer = null;
        try
        {
            answer = await run(place => Claim(use, place)).ConfigureAwait(false);
            return answer;
        }
        finally
        {
            End(use, answer);
        }
    }

    private void Claim(Use use, InboxPlace place)
    {
        lock (_gate)
        {
            if (_uses.Exists(other => other != use && other.Place == place))
            {
                throw new InvalidOperationException(
                    "The call or the idempotency key is used twice in the same database, so its inbox would skip the "
                    + "second code as a duplicate. Do all work for a database in one transaction. If the code belongs "
                    + "to two handlers, mark both with [Transactional], or add .Group(\"NAME\") to one of them.");
            }

            use.Place = place;
        }
    }

    private void End(Use use, WorkResult? answer)
    {
        lock (_gate)
        {
            if (answer is null)
            {
                use.State = UseState.Failed;
            }
            else if (answer.IsDone)
            {
                use.State = UseState.Done;
            }
            else
            {
                use.State = UseState.Refused;
                _refusal ??= answer;
            }
        }
    }

    private sealed class Use(InboxPlace target)
    {
        public InboxPlace Target => target;

        public InboxPlace? Place { get; set; }

        public UseState State { get; set; }
    }
}
