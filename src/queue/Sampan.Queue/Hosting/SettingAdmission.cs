using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Checks what the catalog cannot know about the settings of a topic: whether the topic has the replicas for them. Any
/// thread.
/// </summary>
internal sealed class SettingAdmission(QueueStore queue)
{
    // An application that is written for three members also runs against a developer's single member.
    private const int UsualMajority = 2;

    /// <summary>Returns the lowest number of voters of these regions; null if no region is known.</summary>
    public int? CountReplicas(IEnumerable<ulong> regions) => regions.Distinct().Where(region => region != 0)
        .Select(region => (int?)queue.FindReplicas(new GroupId(region)).Voters.Count).Where(count => count > 0).Min();

    /// <summary>Returns how many copies of a message these regions have when they acknowledge it.</summary>
    public int? CountCopies(IEnumerable<ulong> regions) => (CountReplicas(regions) / 2) + 1;

    /// <summary>Describes a <c>min.insync.replicas</c> that is not met; null if it is.</summary>
    public string? FindShortfall(Topic topic) =>
        topic.ReplicasMin > 1 && CountCopies(topic.Regions) is { } copies && topic.ReplicasMin > copies
            ? $"{TopicSettings.MinReplicas} is {topic.ReplicasMin}, but a message is acknowledged when a majority of "
                + $"its replicas has it, which is {copies} of {CountReplicas(topic.Regions)}"
            : null;

    /// <summary>Changes settings for a Kafka client. A reset of a setting that the topic lacks succeeds.</summary>
    public async Task<TopicResult> ChangeAsync(ChangeSettings command, CancellationToken cancellation)
    {
        if (await ReadAsync(command.Name, cancellation).ConfigureAwait(false) is not { } topic)
        {
            return TopicResult.Unknown(command.Name);
        }

        // MirrorMaker resets every setting that its source knows, which can be a later Kafka or that of a vendor.
        var present = command.Changes.Where(change => change.Operation != SettingOperation.Delete)
            .Select(change => change.Name).Concat(topic.Settings.Select(setting => setting.Name))
            .ToHashSet(StringComparer.Ordinal);
        command = command with { Changes = Array.FindAll(command.Changes, change => present.Contains(change.Name)) };
        return await ProposeAsync(command.InOldestFormat(topic), cancellation).ConfigureAwait(false);
    }

    /// <summary>Proposes a command, unless <see cref="CheckAsync"/> refuses it.</summary>
    public async Task<TopicResult> ProposeAsync(
        ICommand<CatalogState, TopicResult> command, CancellationToken cancellation) =>
        await CheckAsync(command, cancellation).ConfigureAwait(false) is { } reason
            ? TopicResult.Refused(TopicStatus.InvalidSetting, reason)
            : await queue.Catalog.ProposeAsync(command, term: null, cancellation).ConfigureAwait(false);

    /// <summary>Returns why a command must not be proposed, or null.</summary>
    public async Task<string?> CheckAsync(ICommand<CatalogState, TopicResult> command, CancellationToken cancellation)
    {
        switch (command)
        {
            case CreateExtendedTopic { Command: { Settings: not null } create }:
                return await CheckAsync(create, cancellation).ConfigureAwait(false);
            case ChangeExtendedSettings { Command: { Changes: not null } change }:
                return await CheckAsync(change, cancellation).ConfigureAwait(false);
            case CreateTopic { Settings.Length: > 0 } create when create.Check() is null:
                // An application that creates its topics at each start must learn that they exist.
                return await ReadAsync(create.Name, cancellation).ConfigureAwait(false) is null
                    ? CheckCopies(new Topic(create.Name, 0, create.Regions, create.Settings))
                    : null;
            case ChangeSettings change when await ReadAsync(change.Name, cancellation).ConfigureAwait(false) is { } old:
                var (_, topic, reason) = change.Preview(old, TopicSettings.All);
                return topic?.ReplicasMin > old.ReplicasMin ? CheckCopies(topic) : reason;
            default:
                return null;
        }
    }

    /// <summary>Returns why a new topic in these regions cannot have a replication factor, or null.</summary>
    public string? CheckFactor(string topic, int factor, ulong[] regions) =>
        CountReplicas(regions) is { } replicas && factor > replicas
            ? RefuseOrWarn(topic, $"the replication factor is {factor}, but the cluster can give at most {replicas}")
            : null;

    private async Task<Topic?> ReadAsync(string name, CancellationToken cancellation) =>
        (await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false)).FindTopic(name);

    private string? CheckCopies(Topic topic) => FindShortfall(topic) is not { } shortfall ? null
        : topic.ReplicasMin > UsualMajority ? shortfall
        : RefuseOrWarn(topic.Name, shortfall);

    private string? RefuseOrWarn(string topic, string shortfall)
    {
        if (queue.Options.RequiresReplicas)
        {
            return shortfall;
        }

        queue.Options.Events.OnRisk(topic, $"{shortfall}. With kafka-require-replicas, such a request is refused");
        return null;
    }
}
