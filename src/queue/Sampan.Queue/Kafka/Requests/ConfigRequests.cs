using System.Globalization;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Answers DescribeConfigs, AlterConfigs and IncrementalAlterConfigs.</summary>
internal sealed class ConfigRequests(QueueStore store)
{
    // Kafka's types of resources.
    private const sbyte TopicResource = 2;
    private const sbyte MemberResource = 4;

    // Kafka's sources of values.
    private const sbyte SetForTopic = 1;
    private const sbyte SetForMember = 4;
    private const sbyte Default = 5;

    /// <summary>Returns all settings of a topic.</summary>
    /// <remarks>MirrorMaker skips read-only settings. Kafka 4 would refuse a topic with one that it removed.</remarks>
    public static List<Setting> SettingsOf(QueueStore store, Topic topic) =>
    [
        .. TopicSettings.All.Select(one => new Setting(
            one.Name,
            topic.FindSetting(one.Name) ?? FindMajority(store, one.Name, topic.Regions) ?? topic.GetSetting(one.Name),
            one.Kind,
            SourceOf(topic, one),
            IsReadOnly: TopicSettings.IsRemoved(one.Name))),
    ];

    /// <summary>Returns the settings of topics, and those of this member that have a name in Kafka.</summary>
    public async Task DescribeAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var resources = request.ReadStructs(
            () => (Type: request.ReadInt8(), Name: request.ReadString(), Keys: request.ReadValues(request.ReadString)));
        var (hasSynonyms, _) = (call.Version >= 1 && request.ReadBool(), call.Version >= 3 && request.ReadBool());
        var (view, ifUnknown) = (CatalogView.Empty, new TopicOutcome(KafkaError.UnknownTopicOrPartition, null));
        try
        {
            await store.EnsureAsync(cancellation).ConfigureAwait(false);
            view = await store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            ifUnknown = new TopicOutcome(KafkaError.RequestTimedOut, failure.Message);
        }

        response.WriteThrottleTime();
        response.WriteStructs([.. resources.DistinctBy(resource => (resource.Type, resource.Name))], resource =>
        {
            var (type, name, keys) = resource;
            var member = view.Members.FirstOrDefault(
                one => name.Equals(one.KafkaId.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
            var isMember = type == MemberResource && (name.Length == 0 || member is not null);
            var outcome = isMember ? default
                : type != TopicResource ? new(KafkaError.InvalidRequest, "only topics and members have settings")
                : !call.Rights.MaySee(name) ? new(KafkaError.TopicAuthorizationFailed, null)
                : view.FindTopic(name) is { } found ? new(KafkaError.None, null, found)
                : ifUnknown;
            var settings = outcome.Topic is { } topic ? SettingsOf(store, topic) : isMember ? SettingsOf(member) : [];
            WriteResource(response, outcome, type, name);
            response.WriteStructs(
                settings.FindAll(setting => keys.Count == 0 || keys.Contains(setting.Name, StringComparer.Ordinal)),
                setting => WriteSetting(call, setting, hasSynonyms));
        });
    }

    /// <summary>Replaces the settings of topics: those that the request omits get their defaults.</summary>
    public Task ReplaceAsync(KafkaCall call, CancellationToken cancellation) =>
        ChangeAsync(call, resetsOthers: true, cancellation);

    /// <summary>Changes single settings of topics.</summary>
    public Task ChangeAsync(KafkaCall call, CancellationToken cancellation) =>
        ChangeAsync(call, resetsOthers: false, cancellation);

    // The retention of dead letters counts as set, or else a mirrored copy of their topic would delete them.
    private static sbyte SourceOf(Topic topic, SettingDefinition setting) => topic.FindSetting(setting.Name) is null
        && string.Equals(topic.GetSetting(setting.Name), setting.Default, StringComparison.Ordinal)
            ? Default
            : SetForTopic;

    private static string? FindMajority(QueueStore store, string setting, IEnumerable<ulong> regions) =>
        setting is TopicSettings.MinReplicas
            ? store.Settings.CountCopies(regions)?.ToString(CultureInfo.InvariantCulture)
            : null;

    private static SettingChange ReadChange(KafkaReader request, bool resetsOthers)
    {
        var name = request.ReadString();
        var operation = resetsOthers ? SettingOperation.Set : (SettingOperation)request.ReadInt8();
        return request.ReadNullableString() is { } value
            ? new SettingChange(name, operation, value)
            : new SettingChange(name, resetsOthers ? SettingOperation.Delete : operation, string.Empty);
    }

    private static void WriteResource(KafkaWriter response, TopicOutcome outcome, sbyte type, string name)
    {
        response.WriteError(outcome.Error);
        response.WriteMessage(outcome.Message);
        response.WriteInt8(type);
        response.WriteString(name);
    }

    private static void WriteSetting(KafkaCall call, Setting setting, bool hasSynonyms)
    {
        var response = call.Response;
        response.WriteString(setting.Name);
        response.WriteString(setting.Value);
        response.WriteBool(setting.IsReadOnly);

        // Version 0 tells only whether the value is the default. No value is sensitive.
        response.WriteInt8(call.Version >= 1 ? setting.Source : setting.Source == Default ? (sbyte)1 : (sbyte)0);
        response.WriteBool(false);
        if (call.Version >= 1)
        {
            response.WriteStructs<Setting>(hasSynonyms ? [setting] : [], synonym =>
            {
                response.WriteString(synonym.Name);
                response.WriteString(synonym.Value);
                response.WriteInt8(synonym.Source);
            });
        }

        if (call.Version >= 3)
        {
            // No setting has documentation in the response.
            response.WriteInt8((sbyte)setting.Kind);
            response.WriteString(null);
        }
    }

    private static TopicOutcome CheckMemberChanges(KafkaRights rights, IEnumerable<SettingChange> changes) =>
        !rights.IsRoot ? new(KafkaError.ClusterAuthorizationFailed, "only root may change the settings of members")
        : changes.Select(MemberSettings.FindProblem).FirstOrDefault(problem => problem is not null) is { } first
            ? new(KafkaError.InvalidConfig, first)
        : new(KafkaError.None, "these settings only tune Kafka, and have no effect");

    private List<Setting> SettingsOf(KafkaMember? member) =>
    [
        .. MemberSettings.ListShared(store.Options).Concat(member is null ? [] : MemberSettings.ListOwn(member))
            .Select(one => new Setting(
                one.Name,
                FindMajority(store, one.Name, store.Catalog.View.Topics.SelectMany(all => all.Regions)) ?? one.Default,
                one.Kind,
                SetForMember,
                IsReadOnly: true)),
        .. MemberSettings.Tuning.Select(name => new Setting(name, null, SettingKind.Number, Default, IsReadOnly: true)),
    ];

    private async Task ChangeAsync(KafkaCall call, bool resetsOthers, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var resources = request.ReadStructs(() =>
            (request.ReadInt8(), request.ReadString(), request.ReadStructs(() => ReadChange(request, resetsOthers))));
        var isDryRun = request.ReadBool();
        var changes = new TopicChanges(store, call.Rights);
        response.WriteThrottleTime();
        response.WriteLength(resources.Count);
        foreach (var (type, name, settings) in resources)
        {
            var command = new ChangeSettings(name, [.. settings], resetsOthers, isDryRun);
            var outcome = type == MemberResource ? CheckMemberChanges(call.Rights, settings)
                : type != TopicResource ? new(KafkaError.InvalidRequest, "only topics and members have settings")
                : await changes.MakeAsync(name, ChangeOneAsync, cancellation).ConfigureAwait(false);
            if (type == MemberResource && outcome.Error == KafkaError.None && !isDryRun)
            {
                // Clients show the message of a response only if it is an error.
                settings.ForEach(setting => store.Options.Events.OnIgnoredSetting(setting.Name));
            }

            WriteResource(response, outcome, type, name);
            response.WriteTags();

            Task<TopicResult> ChangeOneAsync()
            {
                call.Audit("change-settings", command);
                return store.Settings.ChangeAsync(command, cancellation);
            }
        }
    }

    /// <summary>A setting as responses describe it.</summary>
    internal readonly record struct Setting(
        string Name, string? Value, SettingKind Kind, sbyte Source, bool IsReadOnly);
}
