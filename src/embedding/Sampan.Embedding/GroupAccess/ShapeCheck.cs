using System.Collections.Concurrent;
using System.Text.Json;
using Sampan.Composition;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Shapes;

namespace Sampan.GroupAccess;

/// <summary>
/// Refuses a command that a member of its group would read only in part (docs/internals/trust.md). The store that takes
/// the command from its caller decides, because only the classes that wrote it know its initial values. Any thread.
/// </summary>
internal sealed class ShapeCheck(StoreHost host)
{
    // The latest shape that each store has told of each command.
    private readonly ConcurrentDictionary<(StoreId Store, StoredType Command), CommandShape> _parsed = new();

    /// <summary>Whether any store has other commands than this one. Usually none has.</summary>
    public bool HasOthers => host.IsOpen && host.Store.OtherCommands.Count > 0;

    /// <summary>Returns the members of a group that have told another shape of a command than this store has.</summary>
    public (StoreId Store, string Text)[] FindOthers(GroupId id, StoredType command) =>
        HasOthers ? ListOthers(id, command) : [];

    /// <summary>
    /// Returns a command in the form that all members read alike. Throws a <see cref="RaftException"/> if there is
    /// none. A caller outside the process can have other classes than this store, so its command is always checked.
    /// </summary>
    public ReadOnlyMemory<byte> Fit(GroupId group, StoredType type, ReadOnlyMemory<byte> command, bool isRemote)
    {
        var others = FindOthers(group, type);
        if (others.Length == 0 && !isRemote)
        {
            return command;
        }

        var json = RequestFormat.JsonOf(command);
        foreach (var (store, text) in isRemote && others.Length > 1 ? others : [])
        {
            // Each member judges the properties of a later client before the shape of another member removes them.
            Compare(Parse(type, json), store, text);
        }

        var fit = Parse(type, json);
        foreach (var (store, text) in others)
        {
            Compare(fit, store, text);
        }

        if (isRemote)
        {
            DropForeign(fit, type);
        }

        return fit.HasRemoved ? (byte[])[.. command.Span[..^json.Length], .. fit.Json] : command;

        void Compare(ShapeFit value, StoreId store, string text)
        {
            if (value.FindUnread(ShapeOf(store, type, text)) is { } path)
            {
                var isOwnLack = string.Equals(path, value.Foreign, StringComparison.Ordinal);
                throw Refuse(isOwnLack ? host.Self : store, type, path);
            }
        }
    }

    /// <inheritdoc cref="ICommandShapes.ObjectionTo"/>
    public string? ObjectionTo(GroupId group, StoredType type, ReadOnlyMemory<byte> command) =>
        UserCode.Try(() => Fit(group, type, command, isRemote: false))?.Message;

    private static ShapeFit Parse(StoredType type, ReadOnlyMemory<byte> json)
    {
        try
        {
            return new ShapeFit(type, json);
        }
        catch (JsonException failure)
        {
            throw new RaftException(
                RaftErrorCode.InvalidRequest,
                RequestOutcome.NotApplied,
                $"The store cannot read the command \"{type.Text}\": {StoredJson.Clean(failure.Message)}",
                failure);
        }
    }

    private static RaftException Refuse(StoreId store, StoredType type, string path) => new(
        RaftErrorCode.UnknownCommand,
        RequestOutcome.NotApplied,
        $"Store {store} has another version of the command \"{type.Text}\", which cannot read {path}. Propose the "
        + "command again when all stores have the same version. To retire a property, keep it and mark it with "
        + "[JsonIgnore].");

    private (StoreId Store, string Text)[] ListOthers(GroupId id, StoredType command) =>
    [
        .. from member in host.StatusOf(id)?.Configuration.Members.ToArray() ?? []
           from range in host.Store.OtherCommands.GetValueOrDefault(member.Store) ?? []
           where range.IsOf(id)
           from text in range.Names
           where CommandShape.IsOf(text, command.Text)
               && !string.Equals(text, command.Shape.Text, StringComparison.Ordinal)
           select (member.Store, text),
    ];

    // The log gets only what this store reads, so that a later version does not find more in a replay.
    private void DropForeign(ShapeFit fit, StoredType type)
    {
        fit.FindUnread(type.Shape);
        if (fit.Foreign is { } path)
        {
            throw Refuse(host.Self, type, path);
        }
    }

    private CommandShape ShapeOf(StoreId store, StoredType type, string text) =>
        _parsed.TryGetValue((store, type), out var known) && ReferenceEquals(known.Text, text)
            ? known
            : _parsed[(store, type)] = CommandShape.Parse(text);
}
