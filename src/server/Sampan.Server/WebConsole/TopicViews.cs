using System.Text.Json.Nodes;
using Sampan.Operations.Views;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;

namespace Sampan.Server.WebConsole;

/// <summary>Shows topics and their messages, and retries and deletes dead letters.</summary>
internal sealed class TopicViews(QueueStore queue)
{
    private const int HeadersMax = 100, HeaderBytesMax = 256, PartBytes = 512 * 1024;

    /// <summary>The views.</summary>
    public MemberView[] All =>
    [
        new("topics/list", ListAsync),
        new("messages/list", ListMessagesAsync),
        new("messages/read", ReadPartAsync),
        MemberView.Change("messages/retry", request => RemoveAsync(request, isRetried: true)),
        MemberView.Change("messages/delete", request => RemoveAsync(request, isRetried: false)),
    ];

    private static string RetryTopicOf(string dead) => dead[..^DeadLetters.Suffix.Length] + DeadLetters.RetrySuffix;

    private static bool MayDelete(KafkaRights rights, string dead) => rights.MayReceive(dead) && rights.MayChange(dead);

    private static bool MayRetry(KafkaRights rights, string dead) =>
        MayDelete(rights, dead) && rights.MaySend(RetryTopicOf(dead));

    private static JsonObject Describe(FoundMessage found)
    {
        var message = found.Message;
        var headers = message.GetHeaders().Index().TakeLast(HeadersMax).Select(header => new JsonObject
        {
            ["number"] = header.Index,
            ["name"] = Describe(header.Item.Name, HeaderBytesMax),
            ["value"] = Describe(header.Item.Value, HeaderBytesMax),
        });
        return new()
        {
            ["partition"] = found.Partition,
            ["offset"] = $"{message.Offset}",
            ["damage"] = found.Damage,
            ["id"] = found.Id,
            ["time"] = found.Time,
            ["key"] = Describe(message.Key, int.MaxValue, found.KeyBytes),
            ["value"] = Describe(message.Value, int.MaxValue, found.ValueBytes),
            ["error"] = message.FindText("sampan-error") is { } error ? PlainText.Lines(error) : null,
            ["headers"] = ViewFields.ListOf(headers),
            ["headerCount"] = message.HeaderCount,
        };
    }

    private static JsonObject? Describe(ReadOnlyMemory<byte>? bytes, int bytesMax, int? size = null) =>
        bytes is not { } all ? null : new()
        {
            ["base64"] = Convert.ToBase64String(all.Span[..Math.Min(all.Length, bytesMax)]),
            ["size"] = size ?? all.Length,
        };

    private async Task<JsonObject> ListAsync(MemberRequest request)
    {
        var regions = new ConsoleQueueAccess(queue, request.Cancellation);
        var only = request.Find("topic");
        var visible = (await regions.ReadCatalogAsync().ConfigureAwait(false)).Topics
            .Where(topic => only is null || string.Equals(topic.Name, only, StringComparison.Ordinal))
            .Where(topic => request.Rights.MaySee(topic.Name)).OrderBy(topic => topic.Name, StringComparer.Ordinal);
        var (page, total) = request.SelectPage(visible, topic => topic.Name);
        var statuses = await regions.FindStatusesAsync(page).ConfigureAwait(false);
        return request.PageOf(
            page.Select(topic => new JsonObject
            {
                ["name"] = topic.Name,
                ["isDead"] = DeadLetters.IsTopic(topic.Name),
                ["partitions"] = topic.Partitions,
                ["messages"] = statuses[topic.Id]?.Sum(status => status.CountFrom(0)),
                ["bytes"] = statuses[topic.Id]?.Sum(status => status.SizeBytes),
                ["mayRead"] = request.Rights.MayReceive(topic.Name),
                ["mayDelete"] = DeadLetters.IsTopic(topic.Name) && MayDelete(request.Rights, topic.Name),
                ["mayRetry"] = DeadLetters.IsTopic(topic.Name) && MayRetry(request.Rights, topic.Name),
            }),
            total);
    }

    private async Task<JsonObject> ListMessagesAsync(MemberRequest request)
    {
        var name = request.Require("topic");
        request.RequirePermission(request.Rights.MayReceive(name));
        var regions = new ConsoleQueueAccess(queue, request.Cancellation);
        var topic = await regions.ReadTopicAsync(name).ConfigureAwait(false);
        var search = new MessageSearch(regions, topic)
        {
            Key = request.FindTyped("key"),
            Id = request.FindTyped("id"),
            Since = request.FindTyped("since") is { } since
                ? ResetPosition.RequireTime("Since", since, queue.Time.GetUtcNow())
                : null,
        };
        var only = request.FindNumber("partition", max: topic.Partitions - 1);
        var used = Array.FindAll(
            await regions.ReadStatusesAsync(topic).ConfigureAwait(false),
            status => status.CountFrom(0) > 0 && status.Partition.Number == (only ?? status.Partition.Number));
        return await ReadPageAsync(request, search, used).ConfigureAwait(false);
    }

    private async Task<JsonObject> ReadPageAsync(MemberRequest request, MessageSearch search, PartitionStatus[] used)
    {
        var pages = new MessagePages(search, used, queue.Time);
        if (search.FindsAll && DeadLetters.IsTopic(search.Topic.Name))
        {
            var total = used.Sum(status => status.CountFrom(0));
            var letters = await pages.ReadOldestAsync(request.FindSkipped(total, MessagePages.MessagesMax))
                .ConfigureAwait(false);
            return request.PageOf(letters.Select(Describe), total, MessagePages.MessagesMax);
        }

        var cursor = request.Find("page");
        var (found, next) = await (search.FindsAll ? pages.ReadNewestAsync(cursor) : pages.SearchAsync(cursor))
            .ConfigureAwait(false);
        return new()
        {
            ["rows"] = ViewFields.ListOf(found.Select(Describe)),
            ["next"] = next,
            ["isNewestFirst"] = search.FindsAll,
            ["unread"] = search.FindsAll ? Math.Max(0, used.Length - MessagePages.NewestPartitionsMax) : 0,
        };
    }

    // Returns some bytes of the key, the value or a header of one message.
    private async Task<JsonObject> ReadPartAsync(MemberRequest request)
    {
        var name = request.Require("topic");
        request.RequirePermission(request.Rights.MayReceive(name));
        var regions = new ConsoleQueueAccess(queue, request.Cancellation);
        var topic = await regions.ReadTopicAsync(name).ConfigureAwait(false);
        var partition = request.RequireNumber("partition", max: topic.Partitions - 1);
        var offset = request.RequireNumber("offset");
        var status = (await regions.ReadStatusesAsync(topic).ConfigureAwait(false))[partition];
        var search = new MessageSearch(regions, topic) { KeepsAllBytes = true };
        if (await search.FindAtAsync(status, offset, request.Require("id")).ConfigureAwait(false) is not { } found)
        {
            throw ViewException.Conflict("The message is no longer at this position.");
        }

        var bytes = request.Require("part") switch
        {
            "key" => found.Message.Key,
            "value" => found.Message.Value,
            "header-name" => FindHeader().Name,
            "header-value" => FindHeader().Value,
            var other => throw new ViewException(
                $"The field part is '{PlainText.Name(other)}'; it must be key, value, header-name or header-value."),
        } ?? default;
        var rest = bytes[(int)request.RequireNumber("from", max: bytes.Length)..];
        return new() { ["base64"] = Convert.ToBase64String(rest.Span[..Math.Min(rest.Length, PartBytes)]) };

        (ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte>? Value) FindHeader() => found.Message.GetHeaders()
            .ElementAt((int)request.RequireNumber("header", max: found.Message.HeaderCount - 1));
    }

    private async Task<string> RemoveAsync(MemberRequest request, bool isRetried)
    {
        var name = request.Require("topic");
        if (!DeadLetters.IsTopic(name))
        {
            throw new CommandException($"The name of a topic with dead letters ends with {DeadLetters.Suffix}");
        }

        request.RequirePermission(isRetried ? MayRetry(request.Rights, name) : MayDelete(request.Rights, name));

        // A time limit must not leave the other letters in another order. Each step has one of its own.
        var regions = new ConsoleQueueAccess(queue, CancellationToken.None);
        var dead = await regions.ReadTopicAsync(name).ConfigureAwait(false);
        var retry = isRetried ? await regions.ReadTopicAsync(RetryTopicOf(name)).ConfigureAwait(false) : null;
        var partition = (int)request.RequireNumber("partition", max: dead.Partitions - 1);
        var offset = request.RequireNumber("offset");
        var id = request.Require("id");
        var letter = $"of {name} with the ID {PlainText.Name(id)} at {partition}/{offset}";
        request.Audit("delete-messages", isRetried ? $"{letter}, for a retry" : letter);
        var moves = new DeadLetterMoves(regions, dead);
        return await moves.TryRemoveAsync(partition, offset, id, retry).ConfigureAwait(false)
            ? $"{(isRetried ? "Retried" : "Deleted")} {id}."
            : throw ViewException.Conflict($"{DeadLetterMoves.Gone}.");
    }
}
