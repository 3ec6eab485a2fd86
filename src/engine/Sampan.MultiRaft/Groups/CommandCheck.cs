using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Finds commands that a member could not apply, before they are in the log. There they would stop the group on that
/// store (docs/internals/embedding.md). Any thread.
/// </summary>
internal sealed class CommandCheck
{
    private readonly ICommandCatalog? _catalog;
    private readonly IReadOnlyList<CommandNames> _known;

    /// <summary>Checks the commands of these state machines, if they have names.</summary>
    public CommandCheck(IStateMachineFactory machines)
    {
        _catalog = machines as ICommandCatalog;
        _known = KnownTo(machines);
    }

    /// <summary>The commands that the program of this store knows.</summary>
    public static IReadOnlyList<CommandNames> KnownTo(IStateMachineFactory machines) =>
        (machines as ICommandCatalog)?.Known ?? [];

    /// <summary>Whether two programs know the same commands.</summary>
    public static bool AreEqual(IReadOnlyList<CommandNames> one, IReadOnlyList<CommandNames> other) =>
        one.Count == other.Count && one.Zip(other).All(pair => pair.First.First == pair.Second.First
            && pair.First.Last == pair.Second.Last
            && pair.First.Names.SequenceEqual(pair.Second.Names, StringComparer.Ordinal));

    /// <summary>The commands of one program that another one with the same groups does not know.</summary>
    public static IReadOnlyList<CommandNames> Missing(
        IReadOnlyList<CommandNames> of, IReadOnlyList<CommandNames> other) =>
    [
        .. from known in of
           from theirs in other
           where known.First.CompareTo(theirs.Last) <= 0 && theirs.First.CompareTo(known.Last) <= 0
           let missing = known.Names.Except(theirs.Names, StringComparer.Ordinal).ToArray()
           where missing.Length > 0
           select new CommandNames(Max(known.First, theirs.First), Min(known.Last, theirs.Last), missing),
    ];

    /// <summary>
    /// Why a command must be refused, as a sentence; null if all members know it. The program of this store knows the
    /// commands that it proposes itself, but not always those that another store forwards
    /// (<paramref name="isForwarded"/>).
    /// </summary>
    public string? ObjectionTo(
        GroupId group, ReadOnlyMemory<byte> command, bool isForwarded, Configuration newest, PeerView view)
    {
        if (_catalog is null || (!isForwarded && view.UnknownCommands.Count == 0)
            || _catalog.NameOf(group, command) is not { } name)
        {
            return null;
        }

        if (isForwarded && HasNames(group) && !Contains(_known, group, name))
        {
            return $"the leader does not know the command \"{name}\"";
        }

        foreach (var member in newest.Members)
        {
            if (view.UnknownCommands.TryGetValue(member.Store, out var unknown) && Contains(unknown, group, name))
            {
                return $"store {member.Store} does not know the command \"{name}\": start this store with the version "
                    + "of the program that has the command, and propose it again";
            }
        }

        return isForwarded && view.OtherCommands.Count > 0
            ? (_catalog as ICommandShapes)?.ObjectionTo(group, command)
            : null;
    }

    private bool HasNames(GroupId group) => _known.Any(known => known.IsOf(group));

    private static bool Contains(IReadOnlyList<CommandNames> all, GroupId group, string name) =>
        all.Any(one => one.IsOf(group) && one.Names.Contains(name, StringComparer.Ordinal));

    private static GroupId Max(GroupId one, GroupId other) => one.CompareTo(other) > 0 ? one : other;

    private static GroupId Min(GroupId one, GroupId other) => one.CompareTo(other) < 0 ? one : other;
}
