using Sampan.Plan;

namespace Sampan.Simulation.Sagas;

/// <summary>The calls that took effect in the services. It has the rules of the real inbox.</summary>
internal sealed class SimulatedInbox
{
    private readonly Dictionary<(string Saga, string Step), InboxState> _rows = [];

    private enum InboxState
    {
        Done = 0,
        Undone = 1,
        Refused = 2,
    }

    /// <summary>Executes a call in one transaction. The work returns whether it accepts the call.</summary>
    public CallResult Execute(SagaCall call, Func<bool> work) => call.IsUndo ? Undo(call, work) : Run(call, work);

    private CallResult Run(SagaCall call, Func<bool> work)
    {
        var key = (call.Saga, call.Step);
        if (_rows.TryGetValue(key, out var state))
        {
            return state == InboxState.Done ? CallResult.Done : CallResult.Refused;
        }

        if (work())
        {
            _rows.Add(key, InboxState.Done);
            return CallResult.Done;
        }

        // The saga repeats a refused final step, so that one may take effect later.
        if (!call.IsFinal)
        {
            _rows.Add(key, InboxState.Refused);
        }

        return CallResult.Refused;
    }

    private CallResult Undo(SagaCall call, Func<bool> work)
    {
        var key = (call.Saga, call.Step);
        if (!_rows.TryGetValue(key, out var state))
        {
            // This row refuses the step if it arrives later.
            _rows.Add(key, InboxState.Undone);
        }
        else if (state == InboxState.Done)
        {
            if (!work())
            {
                return CallResult.Refused;
            }

            _rows[key] = InboxState.Undone;
        }

        return CallResult.Done;
    }
}
