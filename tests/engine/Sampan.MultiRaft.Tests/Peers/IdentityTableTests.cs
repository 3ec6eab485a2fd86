using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Peers;
using Sampan.Raft;
using Sampan.TestSupport;

namespace Sampan.MultiRaft.Tests.Peers;

/// <summary>
/// Tests that the code behaves as docs/internals/identity.md describes. The test reads the tables and tries each row.
/// </summary>
public sealed class IdentityTableTests
{
    private static readonly GroupId _group = new(1);
    private static readonly ReplicaId _other = new(2);

    [Fact]
    public void Every_store_that_comes_is_decided_on_as_the_table_says()
    {
        var rows = Rows("known");
        foreach (var known in Enum.GetValues<PeerKnowledge>())
        {
            var row = rows.Single(cells => cells[0] == $"{known}");
            foreach (var claim in Enum.GetValues<PeerClaim>())
            {
                // After the state come its definition and a column for each claim.
                var cell = row[2 + (int)claim];
                var expected = cell.Length == 0 ? PeerDecision.Impossible : Enum.Parse<PeerDecision>(cell);
                Assert.Equal((known, claim, expected), (known, claim, PeerRules.For(known, claim)));
                if (expected != PeerDecision.Impossible)
                {
                    Assert.Equal((known, claim, expected), (known, claim, Try(known, claim)));
                }
            }
        }
    }

    [Fact]
    public void Every_side_of_a_recovery_is_met_as_the_table_says()
    {
        string[] generations = ["lower", "same", "apart", "higher"];
        var rows = Rows("here");
        Assert.Equal(4, rows.DistinctBy(cells => (cells[0], cells[1])).Count());
        foreach (var row in rows)
        {
            var results = generations.Select(generation => Meet(row[0], row[1], generation));
            Assert.Equal(row, row[..2].Concat(results));
        }
    }

    [Fact]
    public void Every_kind_of_message_is_heard_from_whom_the_table_says()
    {
        MessageKind[] answers =
        [
            MessageKind.PreVoteResponse, MessageKind.VoteResponse, MessageKind.AppendResponse,
            MessageKind.HeartbeatResponse, MessageKind.ReadIndex, MessageKind.ReadIndexResponse,
        ];
        var rows = Rows("the sender is");
        Assert.Equal(7, rows.Length);
        foreach (var row in rows)
        {
            foreach (var kind in Enum.GetValues<MessageKind>())
            {
                var expected = row[answers.Contains(kind) ? 2 : 1];
                var actual = IsProcessed(row[0], kind) ? "processed" : "ignored";
                Assert.Equal((row[0], kind, expected), (row[0], kind, actual));
            }
        }
    }

    [Fact]
    public void A_leader_makes_no_replica_in_a_directory_that_its_group_does_not_mean()
    {
        var (here, former, present) = (new TestStore(1, 100, 2), new TestStore(2, 100, 1), new TestStore(2, 200));
        var heartbeat = new Message
        {
            Kind = MessageKind.Heartbeat,
            Group = _group,
            From = new ReplicaId(1),
            To = _other,
            Term = 1,
        };
        here.Commit(_group, Bound(here, former));
        var speakers = new GroupPeers(Core(Bound(here, former)));
        Assert.True(here.Meet(former));
        Assert.True(speakers.MayBeSent(heartbeat, here.Table.View));

        // The store has lost its disk, and another group has replaced its replica.
        here.Table.Removed(_group);
        here.Commit(new GroupId(9), Bound(here, present));
        Assert.True(here.Meet(present));
        Assert.False(speakers.MayBeSent(heartbeat, here.Table.View));
    }

    [Fact]
    public void A_removed_member_gets_no_messages_in_a_new_directory()
    {
        var (here, former, present) = (new TestStore(1, 100, 2), new TestStore(2, 100, 1), new TestStore(2, 200));
        var removal = new Message
        {
            Kind = MessageKind.Append,
            Group = _group,
            From = _other,
            To = new ReplicaId(1),
            Term = 1,
            Commit = 1,
            Entries = [new Entry(EntryKind.Configuration, 1, 1, timeTicks: 1, ConfigurationCodec.Encode(Bound(here)))],
        };
        here.Commit(_group, Bound(here, former));
        Assert.True(here.Meet(former));
        var core = Core(Bound(here, former));
        var peers = new GroupPeers(core);
        var input = new PeerInput(new StoreConnection(former.Id, former.Boot, 1), StoreMessage.Of(removal), Bytes: 0);
        Assert.True(peers.IsAccepted(input, here.Table.View));
        core.Step(removal, Instant.Zero);
        Assert.False(core.ConfigurationAt(core.CommitIndex).Configuration.Contains(_other));

        var heartbeat = new Message
        {
            Kind = MessageKind.Heartbeat,
            Group = _group,
            From = removal.To,
            To = _other,
            Term = 1,
        };
        Assert.True(peers.MayBeSent(heartbeat, here.Table.View));
        here.Table.Removed(_group);
        here.Commit(new GroupId(9), Bound(here, present));
        Assert.True(here.Meet(present));
        Assert.False(peers.MayBeSent(heartbeat, here.Table.View));
    }

    [Fact]
    public void A_new_directory_that_one_group_means_is_reached_while_others_mean_the_lost_one()
    {
        var (here, former, present) = (new TestStore(1, 100), new TestStore(2, 100), new TestStore(2, 200));
        here.Commit(new GroupId(8), Bound(here, present));
        here.Commit(new GroupId(9), Bound(here, former));
        var isLetIn = Enumerable.Range(1, 20).Select(attempt =>
        {
            var reply = new Reply();
            present.Table.Decide(here.Table.View.Greet(present.Id, (ulong)attempt), reply);
            return reply.IsAccepted;
        });
        Assert.Contains(true, isLetIn);
    }

    [Fact]
    public void A_new_directory_gets_its_proof_also_if_the_hello_had_that_of_the_lost_one()
    {
        var (here, former, present) = (new TestStore(1, 100), new TestStore(2, 100), new TestStore(2, 200));
        here.Commit(new GroupId(9), Bound(here, former));
        here.Commit(new GroupId(8), Bound(here, present));
        Assert.True(here.Ask(present).IsAccepted);
        Assert.True(MembershipProof.IsShown(here.Table.Introduce(present.Id), present.Incarnation));
    }

    // Creates a store that knows this about store 2, and a store 2 with this claim. Returns the decision.
    private static PeerDecision Try(PeerKnowledge known, PeerClaim claim)
    {
        var here = known == PeerKnowledge.Listed ? new TestStore(1, 100, 2) : new TestStore(1, 100);
        var two = new TestStore(2, incarnation: 100);
        here.Bootstrap(new GroupId(9), Bound(here));
        here.Commit(new GroupId(9), Bound(here));
        if (known is PeerKnowledge.Recorded or PeerKnowledge.Former || claim == PeerClaim.Same)
        {
            here.Bootstrap(_group, Unbound);
            Assert.True(here.Ask(two).IsAccepted is null);
            here.PersistAll();
            here.Restart();
        }

        switch (known)
        {
            case PeerKnowledge.Committed:
                here.Commit(_group, Bound(here, two));
                break;
            case PeerKnowledge.Recorded or PeerKnowledge.Named:
                here.Bootstrap(_group, Unbound);
                break;
            default:
                here.Table.Removed(_group);
                break;
        }

        var comes = claim == PeerClaim.Same ? two : new TestStore(2, incarnation: 200);
        if (claim == PeerClaim.KnewAnotherDisk)
        {
            comes.Commit(new GroupId(9), Bound(new TestStore(1, incarnation: 50), comes));
        }

        var hello = comes.Table.View.Greet(here.Id);
        if (claim == PeerClaim.KnowsUs)
        {
            hello = hello with { Acquaintance = MembershipProof.Of(hello, here.Incarnation) };
        }

        var reply = new Reply();
        here.Table.Decide(hello, reply);
        if (reply.IsAccepted is null)
        {
            here.PersistAll();
            Assert.True(reply.IsAccepted);
            return PeerDecision.Record;
        }

        if (here.Table.View.Fenced is not null)
        {
            return PeerDecision.GiveUp;
        }

        // An incarnation that is already recorded is also accepted immediately.
        var isRecorded = known == PeerKnowledge.Recorded;
        return reply.IsAccepted == true ? (isRecorded ? PeerDecision.Record : PeerDecision.Accept)
            : reply.Reason.Contains("lost its data directory", StringComparison.Ordinal) ? PeerDecision.Lost
            : PeerDecision.Unknown;
    }

    // This store has recovery generation 2.
    private static string Meet(string here, string there, string generation)
    {
        var (own, foreign) = (new Incarnation(5, 5), new Incarnation(6, 6));
        var record = new StoreRecord
        {
            Kind = StoreRecordKind.RecoveryGeneration,
            RecoveryGeneration = 2,
            Incarnation = own,
        };
        var standing = new RecoveryState([record]);
        if (here == "holds")
        {
            standing.Holds(2);
        }

        var self = new TestStore(1, incarnation: 100).Table.View.Greet(new StoreId(2));
        var other = new TestStore(2, incarnation: 100).Table.View.Greet(new StoreId(1)) with
        {
            HoldsNothing = there == "nothing",
            RecoveryGeneration = generation switch { "lower" => 1, "higher" => 3, _ => 2 },
            RecoveredBy = generation == "same" ? own : foreign,
        };
        var refusal = standing.RefusalOf(self, other);
        return standing.Fenced is not null ? "give up" : refusal is null ? "talk" : "refuse";
    }

    private static bool IsProcessed(string sender, MessageKind kind)
    {
        var (here, two) = (new TestStore(1, 100, 2), new TestStore(2, 100, 1));
        var isReplaced = sender.Contains("another incarnation", StringComparison.Ordinal)
            || sender.EndsWith("with another one", StringComparison.Ordinal);
        var expected = isReplaced ? new TestStore(2, 200) : two;
        var isMember = !sender.StartsWith("not a member", StringComparison.Ordinal);
        var isUnbound = sender.StartsWith("a member without", StringComparison.Ordinal);
        var members = isUnbound ? Unbound
            : isMember ? Bound(here, expected)
            : sender.EndsWith("another member", StringComparison.Ordinal) ? Bound(here, two)
            : Bound(here);
        if (isUnbound && expected != two)
        {
            // A group that has recorded the new incarnation accepts the store, but this group still expects the old
            // one.
            here.Bootstrap(_group, members);
            Assert.True(here.Meet(expected));
            here.Commit(new GroupId(9), Bound(here, two));
        }
        else if (isMember && expected != two)
        {
            here.Commit(new GroupId(9), Bound(here, two));
        }

        here.Commit(_group, members);
        if (sender.EndsWith("knows this store's incarnation", StringComparison.Ordinal))
        {
            two.Bootstrap(_group, Unbound);
            Assert.True(two.Meet(here));
        }

        Assert.True(here.Meet(two));
        var peers = new GroupPeers(Core(members));
        var from = isMember ? _other : new ReplicaId(7);
        var message = new Message { Kind = kind, Group = _group, From = from, To = new ReplicaId(1), Term = 1 };
        var input = new PeerInput(new StoreConnection(two.Id, two.Boot, 1), StoreMessage.Of(message), Bytes: 0);
        return peers.IsAccepted(input, here.Table.View);
    }

    private static RaftReplica Core(Configuration members)
    {
        var options = new ReplicaOptions
        {
            Group = _group,
            Replica = new ReplicaId(1),
            Boot = new BootId(1),
        };
        var log = new EntryCache(new EntryCaches(bytesMax: 0));
        return new RaftReplica(options, ReplicaState.Bootstrap(members), log, new Prng(1), Instant.Zero);
    }

    private static Configuration Unbound => Configuration.Of(
        [new Member(new ReplicaId(1), new StoreId(1)), new Member(_other, new StoreId(2))], []);

    private static Configuration Bound(params TestStore[] stores) => Configuration.Of(
        stores.Select(store => new Member(
            new ReplicaId(store.Id.Value), store.Id, store.Incarnation, Member.DefaultPriority)),
        []);

    // Returns the rows of the table with this first heading.
    private static string[][] Rows(string heading)
    {
        var lines = File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "docs/internals/identity.md"));
        var rows = lines
            .SkipWhile(line => !line.StartsWith($"| {heading} |", StringComparison.Ordinal))
            .TakeWhile(line => line.StartsWith('|'))
            .Skip(2)
            .Select(line => line.Split('|')[1..^1].Select(cell => cell.Trim()).ToArray())
            .ToArray();
        Assert.NotEmpty(rows);
        return rows;
    }
}
