using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>What the host of a coordinator has to do. It handles and clears all lists after each call.</summary>
internal sealed class CoordinatorOutput
{
    /// <summary>Answers to send. Each request with a ticket gets exactly one.</summary>
    public List<ConsumerAnswer> Answers { get; } = [];

    /// <summary>Commands to propose, in any order, and to report to <see cref="ConsumerCoordinator.Saved"/>.</summary>
    public List<SaveMembership> Saves { get; } = [];

    /// <summary>Events to log.</summary>
    public List<ConsumerGroupEvent> Events { get; } = [];

    /// <summary>Answers a join with an error.</summary>
    public void RefuseJoin(long ticket, JoinRequest request, ConsumerError error)
    {
        Answers.Add(new ConsumerAnswer(ticket, error) { MemberId = request.Consumer.Id });

        // An expelled member gets this error once, and then joins without an ID.
        if (error != ConsumerError.UnknownMemberId)
        {
            Events.Add(new(ConsumerGroupEventKind.JoinRefused, request.Group, request.Consumer, error.ToString()));
        }
    }

    /// <summary>Answers a heartbeat of the consumer protocol with an error.</summary>
    public void Refuse(long ticket, MemberHeartbeat request, ConsumerError error, string? message = null)
    {
        message ??= error switch
        {
            ConsumerError.GroupMaxSizeReached => $"a cluster has at most {ConsumerLimits.GroupsMax} consumer groups, "
                + $"each with {ConsumerLimits.MembersMax} members in {ConsumerLimits.GroupBytesMax} bytes",
            ConsumerError.UnreleasedInstanceId or ConsumerError.FencedInstanceId =>
                "another member has this group.instance.id, until it leaves or its session expires",
            _ => null,
        };
        Answers.Add(new ConsumerAnswer(ticket, error) { Message = message });
        if (message is not null)
        {
            Events.Add(new(ConsumerGroupEventKind.JoinRefused, request.Group, request.Consumer, $"{error}: {message}"));
        }
    }
}
