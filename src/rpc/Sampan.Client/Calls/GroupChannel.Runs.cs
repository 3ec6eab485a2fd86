using Google.Protobuf;
using Grpc.Core;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Wire;

namespace Sampan.Calls;

/// <summary>
/// Carries runs of commands. A member of <c>sampan server</c> has no method for runs, so it gets single commands.
/// </summary>
internal sealed partial class GroupChannel
{
    /// <inheritdoc/>
    public async ValueTask ProposeAsync(CommandRun run)
    {
        // The bytes are copied, because a canceled call may still read them.
        var request = new RunRequest { Group = _group, Term = run.Term ?? 0 };
        request.Commands.AddRange(run.Commands.Select(command => ByteString.CopyFrom(command.Span)));
        var end = await TryAllAsync(endpoint => SendAsync(endpoint, request, run), hasEffect: true, isSufficient: null)
            .ConfigureAwait(false);
        if (end.Refusal is { } refusal)
        {
            throw refusal;
        }

        if (!end.LacksRuns)
        {
            return;
        }

        if (run.Term is not null)
        {
            // Single commands could overtake the run before this one, so the stream must first wait for that run.
            throw new RaftException(
                RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied, "The store accepts only single commands.");
        }

        await SingleCommands.ProposeAsync(this, run).ConfigureAwait(false);
    }

    // Returns a failure after which no other endpoint may get the run, and throws other failures.
    private async Task<RunEnd> SendAsync(StoreEndpoint endpoint, RunRequest request, CommandRun run)
    {
        if (endpoint.LackedRunsAt is > 0 and var at && _time.GetElapsedTime(at) < _singlesTime)
        {
            return new RunEnd(Refusal: null, LacksRuns: true);
        }

        using var timeout = new CancellationTokenSource(_attemptTimeout, _time);
        using var call = endpoint.Client.ProposeRun(request, endpoint.OptionsFor(_attemptTimeout, timeout.Token));
        try
        {
            await ReceiveAsync(call.ResponseStream, run, endpoint).ConfigureAwait(false);
            Learn(endpoint, call.GetTrailers());
            return new RunEnd(Refusal: null);
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.Unimplemented)
        {
            endpoint.LackedRunsAt = _time.GetTimestamp();
            return new RunEnd(Refusal: null, LacksRuns: true);
        }
        catch (RpcException exception) when (timeout.IsCancellationRequested)
        {
            throw NoAnswer(endpoint.Address, _attemptTimeout, exception);
        }
        catch (RpcException exception)
        {
            Learn(endpoint, exception.Trailers);
            var failure = CallFailures.Of(exception, endpoint.Address);

            // The stream may have relied on the position of this attempt, so it must learn that the attempt has failed.
            var isLast = run.Refusals is not null || run.WasPlaced;
            return isLast && failure.Outcome == RequestOutcome.NotApplied ? new RunEnd(failure) : throw failure;
        }
    }

    private static async Task ReceiveAsync(
        IAsyncStreamReader<RunResponse> responses, CommandRun run, StoreEndpoint endpoint)
    {
        var count = 0;
        while (await responses.MoveNext(CancellationToken.None).ConfigureAwait(false))
        {
            var response = responses.Current;
            if (response.PlacedTerm != 0)
            {
                run.Place(response.PlacedTerm);
            }

            foreach (var (position, refusal) in response.Refusals)
            {
                run.Refuse(position, CallFailures.Of(refusal));
            }

            foreach (var result in response.Results)
            {
                run.Results[count++] = result.Memory;
            }
        }

        if (count < run.Results.Length)
        {
            throw new RaftException(
                RaftErrorCode.ConnectionLost,
                RequestOutcome.Unknown,
                $"{endpoint.Address} ended the call without an answer.");
        }
    }

    private static RaftException NoAnswer(string address, TimeSpan? limit, RpcException cause) => new(
        RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, $"{address} did not answer within {limit}.", cause);

    private sealed record RunEnd(RaftException? Refusal, bool LacksRuns = false);
}
