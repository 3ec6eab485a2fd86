using System.Text;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;
using Sampan.Server.Queue;
using Sampan.Wire.Page;

namespace Sampan.Server.Page;

/// <summary>What the console does with the message queue. A user has the same rights as with a Kafka client.</summary>
internal sealed class QueueService(QueueStore queue, GrpcUsers users, Func<CancellationToken, Task> catchUp)
{
    private const int MessagesMax = 20, PartitionsMax = 100, NewestPartitionsMax = 64;
    private const int HeadersMax = 20, ValueLengthMax = 8_000;

    // The page continues a search with its next request, so a closed page ends it.
    private static readonly TimeSpan _searchTime = TimeSpan.FromSeconds(2);

    /// <summary>The paths of the methods in the JSON gateway, which refuses the pages of other sites.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Paths => QueuePageReflection.Descriptor.Services[0].Methods
        .Select(method => KeyValuePair.Create($"/v3/page/queue/{method.Name}", $"sampan.page.Queue/{method.Name}"));

    /// <summary>Builds the service.</summary>
    public GrpcServiceDefinition Build() => new GrpcServiceBuilder(
            QueuePageReflection.Descriptor.Services[0], call => AnswerAsync(FindUserAsync(call)))
        .Unary<FindRequest, FindResponse>("Find", (request, call) => AnswerAsync(FindAsync(request, call)))
        .Unary<RemoveRequest, Done>("Remove", (request, call) => AnswerAsync(RemoveAsync(request, call)))
        .Unary<GroupRequest, GroupResponse>("Describe", (request, call) => AnswerAsync(DescribeAsync(request, call)))
        .Unary<GroupRequest, Done>("Reset", (request, call) => AnswerAsync(ResetAsync(request, call)))
        .Build();

    private static async ValueTask<T> AnswerAsync<T>(Task<T> answer)
    {
        try
        {
            return await answer.ConfigureAwait(false);
        }
        catch (CommandException failure)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"{PlainText.Line(failure.Message)}.", failure);
        }
        catch (RaftException failure)
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, failure.Message, failure);
        }
    }

    private static ShownMessage Describe(FoundMessage found) => new()
    {
        Id = found.Damage is null ? found.Id : string.Empty,
        Text = found.Describe((text, lengthMax) => PlainText.Line(text, lengthMax)),
        Partition = found.Partition,
        Offset = found.Message.Offset,
        Time = found.Time?.ToUnixTimeMilliseconds() ?? 0,
        Key = TextOf(found.Message.Key, PlainText.NameLengthMax),
        Value = found.Damage ?? TextOf(found.Message.Value, ValueLengthMax),
        Headers =
        {
            found.Damage is not null ? [] : found.Message.GetHeaders().TakeLast(HeadersMax).Select(
                header => new ShownHeader
                {
                    Name = TextOf(header.Name, PlainText.NameLengthMax),
                    Value = TextOf(header.Value, PlainText.LengthMax),
                }),
        },
    };

    private static string TextOf(ReadOnlyMemory<byte>? bytes, int lengthMax) =>
        PlainText.Lines(Encoding.UTF8.GetString(bytes.GetValueOrDefault().Span), lengthMax);

    // Offsets have gaps after a jump, so the start is searched by the number of messages that follow it.
    private static long FindStartOfNewest(PartitionStatus status)
    {
        var (low, high) = (status.StartOffset, status.EndOffset);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (status.CountFrom(middle) > MessagesMax)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private static async Task<FindResponse> FindNewestAsync(MessageSearch search, PartitionStatus[] statuses)
    {
        var used = Array.FindAll(statuses, status => status.CountFrom(0) > 0);
        var newest = new List<FoundMessage>();
        foreach (var status in used.Take(NewestPartitionsMax))
        {
            var offset = FindStartOfNewest(status);
            while (offset < status.EndOffset)
            {
                (offset, var found) = await search.ReadAsync(status, offset, MessagesMax).ConfigureAwait(false);
                newest = [.. newest.Concat(found).OrderByDescending(one => (one.Time, one.Message.Offset))
                    .Take(MessagesMax)];
            }
        }

        var unread = Math.Max(0, used.Length - NewestPartitionsMax);
        return new() { Messages = { newest.Select(Describe) }, Unread = unread };
    }

    private async Task<FindResponse> FindAsync(FindRequest request, GrpcCall call)
    {
        await PageMemory.ReserveAsync(call).ConfigureAwait(false);
        Require(call, rights => rights.MayReceive(request.Topic));
        var (regions, now) = (new QueueRegions(queue, call.Cancellation), queue.Time.GetUtcNow());
        var search = new MessageSearch(regions, await ReadTopicAsync(request.Topic, call).ConfigureAwait(false))
        {
            Key = request.Key.Length > 0 ? request.Key : null,
            Id = request.Id.Length > 0 ? request.Id : null,
            Since = request.Since.Length > 0 ? ResetPosition.RequireTime("Since", request.Since, now) : null,
        };
        var statuses = await regions.ReadStatusesAsync(search.Topic).ConfigureAwait(false);
        if (request.Newest)
        {
            return await FindNewestAsync(new MessageSearch(regions, search.Topic), statuses).ConfigureAwait(false);
        }

        var (response, begun) = (new FindResponse(), queue.Time.GetTimestamp());
        for (var at = request.From ?? new(); at.Partition < statuses.Length; at.Partition++, at.Offset = 0)
        {
            var status = statuses[at.Partition];
            at.Offset = await search.FindStartAsync(status, at.Offset).ConfigureAwait(false);
            while (at.Offset < status.EndOffset)
            {
                (at.Offset, var found) = await search
                    .ReadAsync(status, at.Offset, MessagesMax - response.Messages.Count).ConfigureAwait(false);
                response.Messages.AddRange(found.Select(Describe));
                if (response.Messages.Count >= MessagesMax || queue.Time.GetElapsedTime(begun) >= _searchTime)
                {
                    response.Next = at;
                    return response;
                }
            }
        }

        return response;
    }

    private async Task<Done> RemoveAsync(RemoveRequest request, GrpcCall call)
    {
        var name = request.Topic;
        var target = DeadLetters.IsTopic(name)
            ? name[..^DeadLetters.Suffix.Length] + DeadLetters.RetrySuffix
            : throw new CommandException($"The name of a topic with dead letters ends with {DeadLetters.Suffix}");
        var user = Require(
            call,
            rights => rights.MayReceive(name) && rights.MayChange(name) && (!request.Retry || rights.MaySend(target)));
        var dead = await ReadTopicAsync(name, call).ConfigureAwait(false);
        var retry = request.Retry ? await ReadTopicAsync(target, call).ConfigureAwait(false) : null;
        var subject = $"of {name} with the ID {PlainText.Name(request.Id)}{(request.Retry ? ", for a retry" : null)}";
        users.Audit.Requested(user, call.Peer, "delete-messages", subject, isFrequent: false);

        // A closed page must not leave the other letters in another order. Each step has its own time limit.
        var moves = new DeadLetterMoves(new QueueRegions(queue, CancellationToken.None), dead);
        return await moves.TryRemoveAsync(request.Partition, request.Offset, request.Id, retry).ConfigureAwait(false)
            ? new Done()
            : throw new CommandException(DeadLetterMoves.Gone);
    }

    private async Task<GroupResponse> DescribeAsync(GroupRequest request, GrpcCall call)
    {
        Require(call, rights => rights.MaySeeGroup(request.Group) && rights.MaySee(request.Topic));
        var topic = await ReadTopicAsync(request.Topic, call).ConfigureAwait(false);
        var group = await ReadGroupAsync(request.Group, call).ConfigureAwait(false);
        var offsets = group.Topics.Where(one => string.Equals(one.Topic, topic.Name, StringComparison.Ordinal))
            .SelectMany(one => one.Offsets).ToDictionary(one => one.Partition, one => one.Offset);
        var (regions, response) = (new QueueRegions(queue, call.Cancellation), new GroupResponse());
        var shown = (await regions.ReadStatusesAsync(topic).ConfigureAwait(false))
            .Select((status, number) => (Status: status, Number: number, Offset: offsets.GetValueOrDefault(number)))
            .OrderByDescending(one => one.Status.CountFrom(one.Offset)).Take(PartitionsMax).OrderBy(one => one.Number);
        foreach (var (status, number, offset) in shown)
        {
            var age = await regions.FindAgeAsync(topic, status, offset, queue.Time.GetUtcNow()).ConfigureAwait(false);
            response.Partitions.Add(new ShownPartition
            {
                Number = number,
                Consumer = PlainText.Name(group.DescribeOwner(topic.Name, number)),
                Lag = status.CountFrom(offset),
                Age = (long?)age?.TotalMilliseconds ?? -1,
            });
        }

        response.Count = topic.Partitions;
        return response;
    }

    private async Task<Done> ResetAsync(GroupRequest request, GrpcCall call)
    {
        var user = Require(call, rights => rights.MayUseGroup(request.Group) && rights.MayReceive(request.Topic));
        var topic = await ReadTopicAsync(request.Topic, call).ConfigureAwait(false);
        var group = await ReadGroupAsync(request.Group, call).ConfigureAwait(false);
        var position = new ResetPosition("The position", request.To, queue.Time.GetUtcNow());
        var (regions, offsets) = (new QueueRegions(queue, call.Cancellation), new List<CommittedOffset>());
        foreach (var (number, status) in (await regions.ReadStatusesAsync(topic).ConfigureAwait(false)).Index())
        {
            var offset = await position.FindAsync(regions, topic, number, status).ConfigureAwait(false);
            offsets.Add(new(number, offset, string.Empty));
        }

        var subject = PlainText.Line($"for the group {group.Name} in {topic.Name}, to {request.To}");
        users.Audit.Requested(user, call.Peer, "commit-offsets", subject, isFrequent: false);
        var command = new CommitOffsets(group.Name, Generation: -1, [new(topic.Name, [.. offsets])]);
        ResetPosition.Require(
            await queue.Catalog.ProposeAsync(command, term: null, call.Cancellation).ConfigureAwait(false));
        return new Done();
    }

    private async Task<object?> FindUserAsync(GrpcCall call)
    {
        // A member that has just started may not have applied the entry that enabled the users.
        await catchUp(call.Cancellation).ConfigureAwait(false);
        return await users.FindAsync(call).ConfigureAwait(false);
    }

    // Returns the name of the user, if the cluster has users.
    private string? Require(GrpcCall call, Func<KafkaRights, bool> isPermitted)
    {
        var user = call.Caller as AuthUser;
        if (user is null || (KafkaUsers.RightsOf(user) is var rights && isPermitted(rights)))
        {
            return user?.Name;
        }

        users.Audit.Denied(user.Name, call.Peer, call.Method);
        throw new GrpcException(
            GrpcStatusCode.PermissionDenied,
            $"The user {PlainText.Name(user.Name)} lacks a permission for {PlainText.Name(rights.Denied)}.");
    }

    private async Task<Topic> ReadTopicAsync(string name, GrpcCall call)
    {
        var view = queue.Catalog.Status is null
            ? CatalogView.Empty
            : await queue.Catalog.ReadViewAsync(call.Cancellation).ConfigureAwait(false);
        return view.FindTopic(name) ?? throw new CommandException($"There is no topic {name}");
    }

    private async Task<ConsumerGroupSummary> ReadGroupAsync(string name, GrpcCall call) => await queue.Catalog
        .ReadAsync(new ListConsumerGroups(name).Read, ReadConsistency.Linearizable, call.Cancellation)
        .ConfigureAwait(false) is [var group]
            ? group
            : throw new CommandException($"There is no consumer group {name}");
}
