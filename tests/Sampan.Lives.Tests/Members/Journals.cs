using Sampan.GroupAccess;
using Sampan.Lives.Tests.Embedded;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server;
using Sampan.Sessions;

namespace Sampan.Lives.Tests.Members;

/// <summary>A further group that the program of a member hosts, as a later release would.</summary>
internal static class Journals
{
    public static readonly GroupId Id = new(3);

    private static readonly CommandSet<Journal> _commands = new CommandSet<Journal>().Command<Journal.Append>("append");

    public static HostedGroup Declare(bool isOnDemand = false, bool copiesMembers = true) => new()
    {
        Id = Id,
        IsOnDemand = isOnDemand,
        CopiesMembers = copiesMembers,
        Machines = new Factory(),
    };

    /// <summary>Returns the position of a new entry. The request waits until the group has a leader.</summary>
    public static int Append(Node node)
    {
        var position = -1;
        Assert.Null(node.Call(async member => position = await new CommandClient<Journal>(
                _commands, new LocalChannel(Id, member.Core.Host), TimeSpan.FromMinutes(1), member.Core.Time)
            .ProposeAsync(new Journal.Append(0), term: null, default)));
        return position;
    }

    private sealed class Factory : IStateMachineFactory
    {
        public IStateMachine Create(GroupId group) =>
            new CommandStateMachine<Journal>(_commands);

        public void Delete(GroupId group)
        {
        }
    }
}
