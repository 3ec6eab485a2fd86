using Google.Protobuf;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Wire;

namespace Sampan.Answers;

/// <summary>Proposes the run of a client, and sends the responses of that call.</summary>
internal sealed class RunAnswer(RunRequest request, Func<RunResponse, Task> send)
{
    // Clients limit the size of a message, so large results do not share one.
    private const int ResponseBytesMax = 64 * 1024;

    private readonly TaskCompletionSource<ulong> _placed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns when all results are sent, or throws a <see cref="RaftException"/>.</summary>
    /// <param name="channel">The group.</param>
    /// <param name="check">Throws if a command must not reach the group.</param>
    /// <param name="cancellation">Ends the call, not the run.</param>
    public async Task RunAsync(IGroupChannel channel, Action<ByteString> check, CancellationToken cancellation)
    {
        var run = Decode();
        var attempt = ProposeAsync(channel, run, check);
        await Task.WhenAny(attempt, _placed.Task).WaitAsync(cancellation).ConfigureAwait(false);
        if (!attempt.IsCompleted)
        {
            await send(new() { PlacedTerm = await _placed.Task.ConfigureAwait(false) }).ConfigureAwait(false);
        }

        try
        {
            await attempt.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException) when (run.Refusals is { } refusals)
        {
            await send(Encode(refusals)).ConfigureAwait(false);
            throw;
        }

        await SendResultsAsync(run.Results).ConfigureAwait(false);
    }

    private CommandRun Decode()
    {
        if (request.Commands.Count is 0 or > CommandRun.CommandsMax)
        {
            throw new RaftException(
                RaftErrorCode.InvalidRequest,
                RequestOutcome.NotApplied,
                $"The run has {request.Commands.Count} commands; it must have 1 to {CommandRun.CommandsMax}.");
        }

        var bytes = request.Commands.Sum(command => (long)command.Length);
        if (request.Commands.Count > 1 && bytes > CommandRun.BytesMax)
        {
            throw new RaftException(
                RaftErrorCode.TooLarge,
                RequestOutcome.NotApplied,
                $"The run has {bytes} bytes; with several commands, at most {CommandRun.BytesMax} are allowed.");
        }

        ReadOnlyMemory<byte>[] commands = [.. request.Commands.Select(command => command.Memory)];
        return new CommandRun(commands, request.Term == 0 ? null : request.Term)
        {
            OnPlaced = (_, term) => _placed.TrySetResult(term),
        };
    }

    private async Task ProposeAsync(IGroupChannel channel, CommandRun run, Action<ByteString> check)
    {
        for (var i = 0; i < request.Commands.Count; i++)
        {
            try
            {
                check(request.Commands[i]);
            }
            catch (RaftException refusal) when (SingleCommands.ConcernsOneCommand(refusal.Code))
            {
                run.Refuse(i, refusal);
            }
        }

        run.ThrowIfRefused();
        await channel.ProposeAsync(run).ConfigureAwait(false);
    }

    private static RunResponse Encode(RaftException?[] refusals)
    {
        var response = new RunResponse();
        for (var i = 0; i < refusals.Length; i++)
        {
            if (refusals[i] is { } refusal)
            {
                response.Refusals[i] = new BatchFailure { Code = (uint)refusal.Code, Message = refusal.Message };
            }
        }

        return response;
    }

    private async Task SendResultsAsync(ReadOnlyMemory<byte>[] results)
    {
        var response = new RunResponse();
        var bytes = 0L;
        foreach (var result in results)
        {
            if (bytes > 0 && bytes + result.Length > ResponseBytesMax)
            {
                await send(response).ConfigureAwait(false);
                response = new RunResponse();
                bytes = 0;
            }

            response.Results.Add(UnsafeByteOperations.UnsafeWrap(result));
            bytes += result.Length;
        }

        await send(response).ConfigureAwait(false);
    }
}
