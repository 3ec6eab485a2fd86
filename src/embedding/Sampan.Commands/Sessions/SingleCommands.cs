using System.Runtime.ExceptionServices;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Sessions;

/// <summary>
/// Sends a run as single commands, to a store that takes no runs. Each is still applied once, but a failure can change
/// their order.
/// </summary>
internal static class SingleCommands
{
    /// <summary>Sends all commands at once, and ends like an attempt of the run.</summary>
    public static async Task ProposeAsync(IGroupChannel channel, CommandRun run)
    {
        var attempts = Array.ConvertAll(run.Commands, ProposeAsync);
        await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        RaftException? failure = null;
        var mayBeApplied = false;
        for (var i = 0; i < attempts.Length; i++)
        {
            if (attempts[i].Exception?.InnerException is not RaftException refusal)
            {
                run.Results[i] = await attempts[i].ConfigureAwait(false);
                mayBeApplied = true;
                continue;
            }

            failure ??= refusal;
            mayBeApplied |= refusal.Outcome == RequestOutcome.Unknown;
            if (refusal is { Outcome: RequestOutcome.NotApplied, Code: var code } && ConcernsOneCommand(code))
            {
                run.Refuse(i, refusal);
            }
        }

        if (failure is { Outcome: RequestOutcome.NotApplied } && mayBeApplied)
        {
            throw new RaftException(failure.Code, RequestOutcome.Unknown, failure.Message, failure);
        }

        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        async Task<ReadOnlyMemory<byte>> ProposeAsync(ReadOnlyMemory<byte> command) =>
            await channel.ProposeAsync(command, run.Term, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Whether a refusal with this code says nothing about other commands.</summary>
    public static bool ConcernsOneCommand(RaftErrorCode code) =>
        code is RaftErrorCode.UnknownCommand or RaftErrorCode.InvalidRequest or RaftErrorCode.TooLarge;
}
