using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Sampan.MultiRaft.Abstractions;
using Sampan.Operations.Views;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;

namespace Sampan.Server.WebConsole;

/// <summary>Shows consumer groups with their lag, and resets their offsets.</summary>
internal sealed class GroupViews(QueueStore queue)
{
    /// <summary>The views.</summary>
    public MemberView[] All =>
    [
        new("groups/list", ListAsync),
        new("groups/show", ShowAsync),
        new("groups/reset-plan", PlanResetAsync),
        MemberView.Change("groups/reset", ResetAsync),
    ];

    private static bool MayReset(MemberRequest request) =>
        request.Rights.MayUseGroup(request.Require("group")) && request.Rights.MayReceive(request.Require("topic"));

    private async Task<JsonObject> ListAsync(MemberRequest request)
    {
        var regions = new ConsoleQueueAccess(queue, request.Cancellation);
        var view = await regions.ReadCatalogAsync().ConfigureAwait(false);
        var groups = view.Topics.Count == 0 ? [] : await ReadGroupsAsync(request, name: null).ConfigureAwait(false);
        var only = request.Find("topic");
        var (page, total) = request.SelectPage(
            from summary in groups
            where request.Rights.MaySeeGroup(summary.Name)
            from read in summary.ListTopics()
            where only is null || string.Equals(read.Topic, only, StringComparison.Ordinal)
            let topic = view.FindTopic(read.Topic)
            where topic is not null && request.Rights.MaySee(topic.Name)
            select (Group: summary, Topic: topic),
            one => $"{one.Group.Name} {one.Topic.Name}");

        // The ends are read after the offsets, so no lag is too low.
        var statuses = await regions.FindStatusesAsync(page.Select(one => one.Topic)).ConfigureAwait(false);
        return request.PageOf(
            page.Select(one => new JsonObject
            {
                ["name"] = one.Group.Name,
                ["topic"] = one.Topic.Name,
                ["members"] = one.Group.Members,
                ["lag"] = statuses[one.Topic.Id] is { } known
                    ? new GroupInTopic(one.Group, one.Topic, known).Lag
                    : null,
            }),
            total);
    }

    // Lists the partitions, beginning with the highest lag.
    private async Task<JsonObject> ShowAsync(MemberRequest request)
    {
        request.RequirePermission(
            request.Rights.MaySeeGroup(request.Require("group")) && request.Rights.MaySee(request.Require("topic")));
        var read = await ReadAsync(request).ConfigureAwait(false);
        var (page, total) = request.SelectPage(
            Enumerable.Range(0, read.Statuses.Length).OrderByDescending(read.LagOf),
            number => $"{number} {read.Group.DescribeOwner(read.Topic.Name, number)}");
        var regions = new ConsoleQueueAccess(queue, request.Cancellation);
        var rows = new List<JsonNode>();
        foreach (var number in page)
        {
            var age = await regions.FindAgeAsync(
                read.Topic, read.Statuses[number], read.Offsets.GetValueOrDefault(number), queue.Time.GetUtcNow())
                .ConfigureAwait(false);
            rows.Add(new JsonObject
            {
                ["number"] = number,
                ["consumer"] = PlainText.Name(read.Group.DescribeOwner(read.Topic.Name, number)),
                ["lag"] = read.LagOf(number),
                ["ageSeconds"] = age?.TotalSeconds,
            });
        }

        var shown = request.PageOf(rows, total);
        shown["mayReset"] = MayReset(request);
        return shown;
    }

    // The plan has offsets, because "latest" or "2h" would mean other messages when the user confirms it.
    private async Task<JsonObject> PlanResetAsync(MemberRequest request)
    {
        request.RequirePermission(MayReset(request));
        var position = new ResetPosition("The position", request.Require("to").Trim(), queue.Time.GetUtcNow());
        var read = await ReadAsync(request).ConfigureAwait(false);
        var regions = new ConsoleQueueAccess(queue, request.Cancellation);
        var offsets = new List<long>();
        var effect = default(ResetEffect);
        foreach (var (number, status) in read.Statuses.Index())
        {
            offsets.Add(await position.FindAsync(regions, read.Topic, number, status).ConfigureAwait(false));
            effect = effect.Add(status, read.Offsets.GetValueOrDefault(number), offsets[^1]);
        }

        return new()
        {
            ["time"] = position.Time,
            ["skipped"] = effect.Skipped,
            ["repeated"] = effect.Repeated,
            ["members"] = read.Group.Members,
            ["offsets"] = string.Join(',', offsets),
            ["revision"] = read.Revision,
        };
    }

    private async Task<string> ResetAsync(MemberRequest request)
    {
        request.RequirePermission(MayReset(request));
        var read = await ReadAsync(request).ConfigureAwait(false);
        var planned = request.Require("offsets").Split(',');
        if (!string.Equals(request.Require("revision"), read.Revision, StringComparison.Ordinal)
            || planned.Length != read.Statuses.Length)
        {
            throw ViewException.Conflict(
                $"Nothing was changed: the offsets of {read.Group.Name} have changed since the preview.");
        }

        var offsets = new List<CommittedOffset>();
        var effect = default(ResetEffect);
        foreach (var (number, status) in read.Statuses.Index())
        {
            if (!long.TryParse(planned[number], NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                || offset > status.EndOffset)
            {
                throw new ViewException(
                    $"An offset is '{PlainText.Name(planned[number])}'; it must be from 0 to {status.EndOffset}.");
            }

            offsets.Add(new(number, Math.Max(offset, status.StartOffset), string.Empty));
            effect = effect.Add(status, read.Offsets.GetValueOrDefault(number), offset);
        }

        request.Audit(
            "commit-offsets", $"for the group {read.Group.Name} in {read.Topic.Name}, to {request.Find("offsets")}");
        var command = new CommitOffsets(read.Group.Name, Generation: -1, [new(read.Topic.Name, [.. offsets])]);
        ResetPosition.Require(
            await queue.Catalog.ProposeAsync(command, term: null, request.Cancellation).ConfigureAwait(false));
        return $"{read.Group.Name} skips {effect.Skipped} and repeats {effect.Repeated} messages of {read.Topic.Name}.";
    }

    private async Task<GroupInTopic> ReadAsync(MemberRequest request)
    {
        var name = request.Require("group");
        var regions = new ConsoleQueueAccess(queue, request.Cancellation);
        var topic = await regions.ReadTopicAsync(request.Require("topic")).ConfigureAwait(false);
        return await ReadGroupsAsync(request, name).ConfigureAwait(false) is [var group]
            ? new(group, topic, await regions.ReadStatusesAsync(topic).ConfigureAwait(false))
            : throw new CommandException($"There is no consumer group {name}");
    }

    private async Task<ConsumerGroupSummary[]> ReadGroupsAsync(MemberRequest request, string? name) => await queue
        .Catalog.ReadAsync(new ListConsumerGroups(name).Read, ReadConsistency.Linearizable, request.Cancellation)
        .ConfigureAwait(false);

    private sealed record GroupInTopic(ConsumerGroupSummary Group, Topic Topic, PartitionStatus[] Statuses)
    {
        public Dictionary<int, long> Offsets { get; } = ResetEffect.OffsetsOf(Group, Topic.Name);

        public long Lag => Enumerable.Range(0, Statuses.Length).Sum(LagOf);

        // The catalog has no revision for the offsets of a group, so their hash serves as one.
        public string Revision => Convert.ToHexStringLower(SHA256.HashData(
            Encoding.UTF8.GetBytes($"{Topic.Id} {string.Concat(Offsets.OrderBy(one => one.Key))}")));

        public long LagOf(int number) => Statuses[number].CountFrom(Offsets.GetValueOrDefault(number));
    }
}
