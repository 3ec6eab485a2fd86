using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>The input and the answer of one call of <see cref="IStateMachine.Read"/>.</summary>
public sealed class ReadContext
{
    /// <summary>The last applied entry.</summary>
    public LogId Applied { get; private set; }

    /// <summary>
    /// The time of that entry. If the state machine found its state at the start, and has applied nothing since, it is
    /// the time of the last entry in the log.
    /// </summary>
    public long TimeTicks { get; private set; }

    /// <summary>The members of the group; null if the caller of the state machine does not know them.</summary>
    public Configuration? Members { get; private set; }

    /// <summary>The answer, if it is a value.</summary>
    public ReadOnlyMemory<byte> Answer { get; private set; }

    /// <summary>The answer, if it is a view. The caller of the read disposes it.</summary>
    public IDisposable? View { get; private set; }

    /// <summary>Prepares the context for a call. For code that calls state machines.</summary>
    public void Begin(LogId applied) => Begin(applied, timeTicks: 0, members: null);

    /// <summary>The same with the time of the last entry and the members.</summary>
    public void Begin(LogId applied, long timeTicks, Configuration? members)
    {
        Applied = applied;
        TimeTicks = timeTicks;
        Members = members;
        Answer = default;
        View = null;
    }

    /// <summary>Answers with a value.</summary>
    public void Return(ReadOnlyMemory<byte> answer) => Answer = answer;

    /// <summary>Answers with a frozen view.</summary>
    public void Return(IDisposable view) => View = view;
}
