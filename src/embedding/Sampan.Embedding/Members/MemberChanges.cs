using System.Text;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Changes the members of a group through a store that has a replica. That store derives the change from the current
/// members, so a request can be repeated. Any thread.
/// </summary>
internal sealed class MemberChanges(StoreHost host, SampanOptions options)
{
    /// <summary>The number of groups that one call changes at the same time.</summary>
    public const int ParallelGroups = 16;

    // A new member must receive the state.
    private static readonly TimeSpan _changeLimit = TimeSpan.FromHours(1);

    /// <summary>Asks a store for a change. Returns whether it was needed, or throws why it has failed.</summary>
    /// <param name="store">The store with a replica.</param>
    /// <param name="question">The kind of change.</param>
    /// <param name="body">Its fields.</param>
    /// <param name="failure">The beginning of the message after a failure.</param>
    /// <param name="cancellation">Ends the wait, not the change.</param>
    public async Task<bool> RequestAsync(
        ulong store, Question question, byte[] body, string failure, CancellationToken cancellation)
    {
        var answers = await host.Questions.AskAsync([store], question, body, _changeLimit, cancellation)
            .ConfigureAwait(false);
        return answers.GetValueOrDefault(store) switch
        {
            [var isChanged] => isChanged > 0,
            [var code, .. var text] => throw Failure((RaftErrorCode)code, Encoding.UTF8.GetString(text)),
            [] => throw Failure(RaftErrorCode.Unavailable, $"store {store} runs an earlier release"),
            _ => throw Failure(RaftErrorCode.Unavailable, $"store {store} does not answer"),
        };

        RaftException Failure(RaftErrorCode code, string reason) =>
            new(code, RequestOutcome.Unknown, $"{failure}: {reason}");
    }

    /// <summary>Makes the change that a function returns for the current members, and returns the answer.</summary>
    public async Task<byte[]> AnswerAsync(GroupId group, Func<Configuration, MembershipChange?> changeOf)
    {
        var (retries, stopping) = (new RequestRetries(options.RequestTimeout, host.Time), host.Jobs.Stopping);
        var isChanged = false;
        try
        {
            // A change that makes progress has no time limit.
            await retries.SendAsync(
                new GroupAccess.LocalChannel(group, host),
                RepeatedRequest.Recognized,
                async (channel, limit) =>
                {
                    // The configuration of this store may be outdated.
                    await channel.Group.ReadAsync(new GroupAccess.Barrier(), ReadConsistency.Linearizable, limit)
                        .ConfigureAwait(false);
                    if (changeOf(channel.Group.Status.Configuration) is { } change)
                    {
                        isChanged = true;
                        await channel.Group.ChangeMembershipAsync(change, stopping).ConfigureAwait(false);
                    }

                    return true;
                },
                stopping).ConfigureAwait(false);
            return [isChanged ? (byte)1 : (byte)0];
        }
        catch (RaftException failure)
        {
            return [(byte)failure.Code, .. Encoding.UTF8.GetBytes(failure.Message)];
        }
        catch (OperationCanceledException)
        {
            return [(byte)RaftErrorCode.Stopped, .. "the store stops"u8];
        }
    }
}
