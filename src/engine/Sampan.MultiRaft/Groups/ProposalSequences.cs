using Sampan.Base;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Numbers the proposals of one group worker. A number is never used twice in a process run (I-33), so store, boot ID
/// and sequence number identify a proposal.
/// </summary>
/// <remarks>
/// Each worker has its own range, so two workers never use the same number, without sharing state. A group stays with
/// its worker, so the numbers of its proposals rise.
/// </remarks>
internal sealed class ProposalSequences
{
    private readonly ulong _end;
    private ulong _next;

    /// <summary>The numbers of one of <paramref name="workers"/> group workers, counted from 0.</summary>
    public ProposalSequences(int worker, int workers)
    {
        Invariant.Holds(worker >= 0 && worker < workers);
        var numbers = ulong.MaxValue / (ulong)workers;
        _next = ((ulong)worker * numbers) + 1;
        _end = _next + numbers - 1;
    }

    /// <summary>Takes consecutive numbers, and returns the first one, which is never 0.</summary>
    public ulong Next(int count = 1)
    {
        var first = _next;
        _next += (ulong)count;
        Invariant.Holds(_next > first && _next < _end, _next, first);
        return first;
    }
}
