using System.Collections.Immutable;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>Changes settings of a topic: either all of them, or none if one is refused.</summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Changes">The changes, in their order.</param>
/// <param name="ResetsOthers">Whether all other settings get their defaults again, as with AlterConfigs.</param>
/// <param name="IsDryRun">Whether the command only returns its result, and changes nothing.</param>
internal sealed record ChangeSettings(
    string Name, SettingChange[] Changes, bool ResetsOthers = false, bool IsDryRun = false)
    : ICommand<CatalogState, TopicResult>
{
    /// <summary>Returns the command to propose for a topic: this one, unless its changes need format 2.</summary>
    public ICommand<CatalogState, TopicResult> InOldestFormat(Topic topic) =>
        Preview(topic, TopicSettings.Basic).Status == TopicStatus.Done ? this : new ChangeExtendedSettings(this);

    /// <inheritdoc/>
    public TopicResult Apply(CatalogState state, CommandContext context) => Apply(state, TopicSettings.Basic);

    /// <summary>Applies the command with this table of settings.</summary>
    public TopicResult Apply(CatalogState state, ImmutableArray<SettingDefinition> table)
    {
        var result = state.Topics.TryGetValue(Name, out var topic) ? Preview(topic, table) : TopicResult.Unknown(Name);
        if (result.Topic is { } changed && !IsDryRun)
        {
            state.Topics[Name] = changed;
            state.RaiseFormatFor(changed);
            state.Version++;
        }

        return result;
    }

    /// <summary>Returns the result that the command has for a topic, with this table of settings.</summary>
    public TopicResult Preview(Topic topic, ImmutableArray<SettingDefinition> table)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in ResetsOthers ? [] : topic.Settings)
        {
            values[name] = value;
        }

        foreach (var change in Changes)
        {
            if (Change(values, change, table) is { } problem)
            {
                return TopicResult.Refused(TopicStatus.InvalidSetting, problem);
            }
        }

        topic = topic with { Settings = [.. values.Select(pair => new TopicSetting(pair.Key, pair.Value))] };
        return TopicResult.Done(topic);
    }

    // Returns the reason if the change is refused.
    private static string? Change(
        SortedDictionary<string, string> values, SettingChange change, ImmutableArray<SettingDefinition> table)
    {
        var (name, operation, value) = change;
        if (TopicSettings.Find(name, table) is not { } definition)
        {
            return TopicSettings.DescribeUnknown(name);
        }

        switch (operation)
        {
            case SettingOperation.Set:
                break;
            case SettingOperation.Delete:
                values.Remove(name);
                return null;
            case SettingOperation.Append or SettingOperation.Subtract when definition.Kind == SettingKind.List:
                var before = SettingDefinition.Split(values.GetValueOrDefault(name, definition.Default));
                var words = SettingDefinition.Split(value);
                value = string.Join(',', operation == SettingOperation.Append
                    ? before.Union(words, StringComparer.Ordinal)
                    : before.Except(words, StringComparer.Ordinal));
                break;
            default:
                return $"this kind of change is not allowed for {name}, which can be set or deleted";
        }

        values[name] = value;
        return definition.FindProblem(value);
    }
}
