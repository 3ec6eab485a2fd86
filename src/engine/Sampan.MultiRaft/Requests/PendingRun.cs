using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Requests;

/// <summary>The progress of a <see cref="CommandRun"/> in the workers. It is used once.</summary>
/// <remarks>
/// The entries of a run can be committed in several steps, and a new leader can replace the last ones. So the group
/// worker keeps the <see cref="PendingRequest"/> until it hands over the last entry, and this object waits for the
/// entries before it. If the group worker fails the request meanwhile, late results change only this object.
/// </remarks>
internal sealed class PendingRun(CommandRun run) : IResultWaiter
{
    private int _answered;

    /// <summary>The caller's object.</summary>
    public CommandRun Attempt => run;

    /// <summary>The number of commands.</summary>
    public int Count => run.Commands.Length;

    /// <summary>The payloads of the entries, whose headers the group worker writes.</summary>
    public Memory<byte>[] Envelopes { get; } = new Memory<byte>[run.Commands.Length];

    /// <summary>Group worker only: the number of entries that were handed to the state machine.</summary>
    public int Committed { get; set; }

    /// <summary>Apply worker only: why an entry has no result; null if all have one so far.</summary>
    public (RaftErrorCode Code, string Message)? Gap { get; private set; }

    /// <summary>Returns the size of all commands.</summary>
    public int CountBytes()
    {
        var bytes = 0;
        foreach (var command in run.Commands)
        {
            bytes += command.Length;
        }

        return bytes;
    }

    /// <summary>Takes the memory for the entries.</summary>
    public void Reserve(ByteChunks chunks)
    {
        for (var i = 0; i < Envelopes.Length; i++)
        {
            Envelopes[i] = chunks.Take(CommandEnvelope.HeaderBytes + run.Commands[i].Length);
        }
    }

    /// <summary>Copies the commands into that memory.</summary>
    public void CopyCommands()
    {
        for (var i = 0; i < Envelopes.Length; i++)
        {
            run.Commands[i].Span.CopyTo(Envelopes[i].Span[CommandEnvelope.HeaderBytes..]);
        }
    }

    /// <inheritdoc/>
    public void Settle(ApplyResult result, ICompletionQueue completions) => run.Results[_answered++] = result.Result;

    /// <inheritdoc/>
    public void Fail(
        RaftErrorCode code,
        RequestOutcome outcome,
        string message,
        ICompletionQueue completions,
        Exception? cause = null) => Gap ??= (code, message);
}
