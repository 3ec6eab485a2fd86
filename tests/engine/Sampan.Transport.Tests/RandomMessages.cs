using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Tests;

/// <summary>Creates random valid messages from a seed.</summary>
internal static class RandomMessages
{
    /// <summary>Returns a random message.</summary>
    public static StoreMessage Draw(Prng prng) => prng.NextBelow(13) switch
    {
        0 => StoreMessage.Of(new Handshake
        {
            Protocol = (uint)prng.NextBelow(9),
            ProtocolMin = (uint)prng.NextBelow(9),
            ClusterId = prng.Next(),
            Store = new StoreId(prng.Next()),
            Incarnation = new Incarnation(prng.Next(), prng.Next()),
            Boot = new BootId(prng.Next()),
            RecoveryGeneration = prng.Next(),
            RecordedReceiver = new Incarnation(prng.Next(), prng.Next()),
            RecoveredBy = new Incarnation(prng.Next(), prng.Next()),
            HoldsNothing = prng.NextBelow(2) == 0,
            Acquaintance = prng.Next(),
            Address = prng.Chance(1, 2) ? $"[::{prng.NextBelow(100)}]:{prng.NextBetween(1, 65_536)}" : null,
            Contacts =
            [
                .. Enumerable.Range(0, prng.NextBelow(3)).Select(i => new StoreContact(
                    new StoreId(prng.Next()), new Incarnation(prng.Next(), 1), i == 0 ? null : "höst:1")),
            ],
            Commands =
            [
                .. Enumerable.Range(0, prng.NextBelow(3)).Select(i => new CommandNames(
                    new GroupId(prng.Next()), new GroupId(prng.Next()), i == 0 ? [] : ["buy", "für später"])),
            ],
        }),
        1 => StoreMessage.Of(Forward(prng)),
        2 => StoreMessage.Of(Forward(prng).Refuse((RaftErrorCode)prng.NextBelow(18))),
        3 or 4 => StoreMessage.Of(Snapshot(prng)),
        5 => StoreMessage.Of(Control(prng)),
        6 => StoreMessage.Of(Control(prng).Refuse((RaftErrorCode)prng.NextBelow(18))),
        7 => StoreMessage.Of(new StoreHeartbeat
        {
            Stamp = new Instant(prng.NextBelow(int.MaxValue)),
            Echo = new Instant(prng.NextBelow(int.MaxValue)),
            StoppedLeaders = prng.Next(),
        }),
        8 => StoreMessage.Of(Query(prng)),
        9 => StoreMessage.Of(AnswerTo(Query(prng), prng)),
        12 => StoreMessage.Of(RunOrItsRefusal(prng)),
        _ => StoreMessage.Of(Raft(prng)),
    };

    private static ForwardedProposal Forward(Prng prng) => new()
    {
        Group = new GroupId(prng.Next()),
        Replica = new ReplicaId(prng.Next()),
        Origin = new Origin(new StoreId(prng.Next()), new BootId(prng.Next()), prng.Next()),
        Term = prng.Next(),
        Command = Bytes(prng),
    };

    private static ForwardedProposal RunOrItsRefusal(Prng prng)
    {
        var isAnswer = prng.Chance(1, 2);
        return new()
        {
            Group = new GroupId(prng.Next()),
            Replica = new ReplicaId(prng.Next()),
            Origin = new Origin(new StoreId(prng.Next()), new BootId(prng.Next()), prng.Next()),
            IsAnswer = isAnswer,
            Term = isAnswer ? 0 : prng.Next(),
            Run = isAnswer ? null : [Bytes(prng), Bytes(prng)],
            Refused = isAnswer ? RaftErrorCode.TooLarge : default,
            RefusedCommand = isAnswer ? prng.NextBelow(CommandRun.CommandsMax) : null,
        };
    }

    private static ForwardedProposal Control(Prng prng) => new()
    {
        Group = new GroupId(prng.Next()),
        Replica = new ReplicaId(prng.Next()),
        Origin = new Origin(new StoreId(prng.Next()), new BootId(prng.Next()), prng.Next()),
        Control = prng.NextBelow(3) == 0
            ? new ControlRequest { Target = new ReplicaId(prng.Next()) }
            : new ControlRequest
            {
                Change = new MembershipChange(
                    Enumerable.Range(0, prng.NextBelow(5)).Select(_ => new MemberChange(
                        (MemberChangeKind)prng.NextBelow(5),
                        new Member(
                            new ReplicaId(prng.Next()),
                            new StoreId(prng.Next()),
                            new Incarnation(prng.Next(), prng.Next()),
                            prng.NextBetween(-5, 5))
                        {
                            Address = prng.NextBelow(2) == 0 ? "host-1.example:2380" : null,
                        })),
                    (MembershipTransition)prng.NextBelow(3)),
            },
    };

    private static ForwardedProposal Query(Prng prng) => new()
    {
        Group = new GroupId(prng.Next()),
        Replica = new ReplicaId(prng.Next()),
        Origin = new Origin(new StoreId(prng.Next()), new BootId(prng.Next()), prng.Next()),
        Control = new ControlRequest { Query = Bytes(prng) },
    };

    private static ForwardedProposal AnswerTo(ForwardedProposal query, Prng prng) => new()
    {
        Group = query.Group,
        Replica = query.Replica,
        Origin = query.Origin,
        IsAnswer = true,
        Result = ControlResult.Done with
        {
            Answer = new ReadResult(new LogId(prng.Next(), prng.Next()), Bytes(prng), View: null),
        },
    };

    private static SnapshotFrame Snapshot(Prng prng)
    {
        var kind = (SnapshotFrameKind)(1 + prng.NextBelow(6));
        return new SnapshotFrame
        {
            Kind = kind,
            Group = new GroupId(prng.Next()),
            Transfer = prng.Next(),
            Message = kind == SnapshotFrameKind.Offer ? Raft(prng) : null,
            Manifest = kind == SnapshotFrameKind.Offer ? Bytes(prng) : default,
            File = kind == SnapshotFrameKind.Chunk ? prng.NextBelow(100) : 0,
            OffsetBytes = kind == SnapshotFrameKind.Chunk ? prng.NextBelow(int.MaxValue) : 0,
            Bytes = kind == SnapshotFrameKind.Chunk ? Bytes(prng) : default,
            CreditBytes = kind == SnapshotFrameKind.Credit ? prng.NextBelow(int.MaxValue) : 0,
            Range = kind == SnapshotFrameKind.Request
                ? new AttachedRange("7-0-64", prng.NextBelow(int.MaxValue), prng.NextBelow(int.MaxValue))
                : default,
            Reason = kind == SnapshotFrameKind.Abort ? "für später" : string.Empty,
        };
    }

    private static Message Raft(Prng prng)
    {
        var term = 1 + prng.Next() % 1000;
        var first = 1 + prng.Next() % 1000;
        return new Message
        {
            Kind = (MessageKind)prng.NextBelow(15),
            Group = new GroupId(prng.Next()),
            From = new ReplicaId(prng.Next()),
            To = new ReplicaId(prng.Next()),
            Term = prng.Next(),
            Index = prng.Next(),
            LogTerm = prng.Next(),
            Commit = prng.Next(),
            Reject = prng.NextBelow(2) == 0,
            ConflictTerm = prng.Next(),
            ConflictIndex = prng.Next(),
            Round = prng.Next(),
            Stamp = new Instant((long)prng.Next()),
            ElectionTimeout = TimeSpan.FromTicks(prng.NextBelow(int.MaxValue)),
            NeedSnapshotIndex = prng.Next(),
            ConfigurationIndex = prng.Next(),
            IsTransfer = prng.NextBelow(2) == 0,
            IsHibernation = prng.NextBelow(2) == 0,
            Boot = new BootId(prng.Next()),
            Snapshot = prng.NextBelow(3) == 0
                ? new SnapshotMeta(
                    new LogId(prng.Next(), prng.Next()),
                    new ConfigurationEntry(prng.Next(), Members(prng)),
                    prng.NextBelow(int.MaxValue))
                : null,
            Configuration = prng.NextBelow(3) == 0 ? Members(prng) : null,
            Entries =
            [
                .. Enumerable.Range(0, prng.NextBelow(4)).Select(i => new Entry(
                    (EntryKind)prng.NextBelow(3), term, first + (ulong)i, prng.NextBelow(int.MaxValue), Bytes(prng))),
            ],
        };
    }

    private static Configuration Members(Prng prng) => Configuration.Of(
        [new Member(new ReplicaId(1), new StoreId(prng.Next())), new Member(new ReplicaId(5), new StoreId(2))],
        [new Member(new ReplicaId(9), new StoreId(3), new Incarnation(prng.Next(), 1), 0)]);

    private static byte[] Bytes(Prng prng)
    {
        var bytes = new byte[prng.NextBelow(40)];
        foreach (ref var value in bytes.AsSpan())
        {
            value = (byte)prng.NextBelow(256);
        }

        return bytes;
    }
}
