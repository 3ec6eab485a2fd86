using Sampan.Composition;
using Sampan.Guarding;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>
/// Executes the requests of stores without a replica like those of a remote client, so the same guards apply. It never
/// forwards them again. Any thread.
/// </summary>
internal sealed class ForwardedWork(StoreHost host, StateGuards guards, TimeSpan requestTimeout)
{
    // An answer shares its connection with the messages of all groups.
    private const int AnswerBytesMax = 4 * 1024 * 1024;

    /// <summary>Answers <see cref="Health.Question.Request"/>.</summary>
    public async Task<byte[]> AnswerAsync(ForwardedRequest? request)
    {
        var answer = request is null
            ? ForwardedAnswer.Of(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, "the request is damaged")
            : await TryAsync(request).ConfigureAwait(false);
        var bytes = answer.Results.Sum(result => (long)result.Length);
        if (bytes > AnswerBytesMax)
        {
            answer = ForwardedAnswer.Of(
                RaftErrorCode.TooLarge,
                RequestOutcome.Unknown,
                $"the result has {bytes} bytes; a store without a replica gets at most {AnswerBytesMax}");
        }

        return answer.Encode();
    }

    private async Task<ForwardedAnswer> TryAsync(ForwardedRequest request)
    {
        var run = new CommandRun(request.Items, request.Term);
        using var limit = new CancellationTokenSource(requestTimeout, host.Time);
        try
        {
            return await ExecuteAsync(request, run, limit.Token).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            return new ForwardedAnswer { Failure = failure, Refusals = run.Refusals ?? [] };
        }
        catch (OperationCanceledException)
        {
            var reason = $"store {host.Self} has got no answer within {requestTimeout}";
            return ForwardedAnswer.Of(RaftErrorCode.TimedOut, RequestOutcome.Unknown, reason);
        }
    }

    private async Task<ForwardedAnswer> ExecuteAsync(ForwardedRequest request, CommandRun run, CancellationToken limit)
    {
        var range = host.Find(request.Group) ?? throw new RaftException(
            RaftErrorCode.UnknownGroup,
            RequestOutcome.NotApplied,
            $"store {host.Self} does not declare group {request.Group}");
        for (var i = 0; i < request.Items.Length; i++)
        {
            if (range.ObjectionTo(request.Items[i].Span, request.IsCommand) is { } objection)
            {
                run.Refuse(i, objection);
            }
        }

        run.ThrowIfRefused();
        var channel = new LocalChannel(request.Group, host) { Guards = guards, IsRemote = true };
        switch (request.Kind)
        {
            case ForwardedKind.Run:
                await channel.ProposeAsync(run).ConfigureAwait(false);
                return new ForwardedAnswer { Results = run.Results };
            case ForwardedKind.Command:
                var result = await channel.ProposeAsync(request.Items[0], request.Term, limit).ConfigureAwait(false);
                return new ForwardedAnswer { Results = [result] };
            default:
                var consistency = request.Kind == ForwardedKind.LocalQuery
                    ? ReadConsistency.Local
                    : ReadConsistency.Linearizable;
                var read = await channel.ReadAsync(request.Items[0], consistency, limit).ConfigureAwait(false);
                return new ForwardedAnswer { Results = [read.Answer], Applied = read.Applied };
        }
    }
}
