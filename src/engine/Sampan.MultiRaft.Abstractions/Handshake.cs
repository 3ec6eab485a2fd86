using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>Identifies a store. It is the first message on every stream.</summary>
public sealed record Handshake
{
    /// <summary>The lowest version of the peer protocol that this code can use: that of the last release.</summary>
    internal const uint OldestProtocol = 11;

    /// <summary>What an administrator does about a store whose protocol is too old.</summary>
    internal const string UpgradeRemedy = "upgrade all members to Sampan 0.4 first, and run `sampan upgrade finish`";

    /// <summary>The version of the peer protocol that this code uses.</summary>
    public static uint NewestProtocol => 11;

    /// <summary>
    /// The question of a new store that does not know its ID yet: which stores are members. The answer is a handshake
    /// whose <see cref="Contacts"/> are the members, followed by an empty refusal.
    /// </summary>
    public static Handshake MembersQuestion { get; } = new()
    {
        Protocol = NewestProtocol,
        ClusterId = 0,
        Store = default,
        Incarnation = Incarnation.Unbound,
        Boot = default,
        RecoveryGeneration = 0,
        RecordedReceiver = Incarnation.Unbound,
    };

    /// <summary>Whether this is a <see cref="MembersQuestion"/>.</summary>
    public bool IsQuestion => ClusterId == 0 && Store.Value == 0;

    /// <summary>The highest protocol version that the store supports.</summary>
    public required uint Protocol { get; init; }

    /// <summary>
    /// The lowest protocol version that the store supports. Two stores use the highest one that both support.
    /// </summary>
    public uint ProtocolMin { get; init; } = OldestProtocol;

    /// <summary>The cluster of the store.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The ID of the store.</summary>
    public required StoreId Store { get; init; }

    /// <summary>The incarnation of its data directory.</summary>
    public required Incarnation Incarnation { get; init; }

    /// <summary>The boot ID of its process run.</summary>
    public required BootId Boot { get; init; }

    /// <summary>
    /// The recovery generation that the store knows: how often an administrator gave up a lost majority.
    /// </summary>
    public required ulong RecoveryGeneration { get; init; }

    /// <summary>
    /// The receiver's incarnation that the sender has durably recorded, if any (docs/internals/identity.md). This is
    /// not a Boolean, because the receiver may have a new data directory that the sender does not know yet. It is never
    /// sent before the receiver was accepted, because a store that knows another one's incarnation can impersonate it.
    /// </summary>
    public required Incarnation RecordedReceiver { get; init; }

    /// <summary>
    /// The incarnation of the data directory whose recovery started this generation; none if there was no recovery. Two
    /// stores that were recovered separately reach the same generation, but are two clusters from then on (I-36).
    /// </summary>
    public Incarnation RecoveredBy { get; init; }

    /// <summary>
    /// Whether the store has no replica and has not adopted a generation in this process run. Then it contains nothing
    /// that contradicts a higher generation, and adopts it.
    /// </summary>
    public bool HoldsNothing { get; init; }

    /// <summary>
    /// Proves that the sender knows the receiver's incarnation, which only members of a common group know, without
    /// revealing it: a digest of the incarnation and of the sender's own data. 0 if the sender does not know it.
    /// </summary>
    public ulong Acquaintance { get; init; }

    /// <summary>
    /// The address at which other stores connect to the store, as <c>host:port</c>; null if it reports none.
    /// </summary>
    public string? Address { get; init; }

    /// <summary>
    /// Stores that are connected to the sender or tried to connect, and whose address or incarnation its groups do not
    /// contain yet. A leader that such a store does not know can then reach it. Only accepted stores receive them. In
    /// the answer to a <see cref="MembersQuestion"/>, all members; the incarnation is not the real one, but only shows
    /// whether the member has ever started.
    /// </summary>
    public IReadOnlyList<StoreContact> Contacts { get; init; } = [];

    /// <summary>
    /// The commands that the program of the store knows (<see cref="ICommandCatalog"/>). Only accepted stores receive
    /// them. Empty if the store does not tell: it then counts as if it knew all.
    /// </summary>
    public IReadOnlyList<CommandNames> Commands { get; init; } = [];

    /// <summary>The data directory that the sender expects the receiver to have. Only a hello has it.</summary>
    internal ExpectedDisk Expected { get; init; }

    /// <summary>
    /// The process run that the sender refuses, because another process of that store answers; default if it refuses
    /// none. Only a hello has it.
    /// </summary>
    internal BootId SecondProcess { get; init; }

    /// <summary>
    /// Whether the sender's certificate is valid for none of the hosts that the receiver has for that store. The
    /// receiver's transport sets it, and it is never sent.
    /// </summary>
    internal bool HasForeignCertificate { get; init; }
}
