using System.Security.Cryptography;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd;

/// <summary>The identity of the store and the limits of requests.</summary>
internal sealed record EtcdServiceOptions
{
    /// <summary>
    /// The version of etcd that the services report. Clients use it to decide which features they can request.
    /// </summary>
    public const string EtcdVersion = "3.5.24";

    /// <summary>The ID of the cluster, for the header of every response.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The ID of this store, for the header of every response.</summary>
    public required ulong MemberId { get; init; }

    /// <summary>
    /// The peer URLs of the initial members by ID. They are used for members that have not published their URLs yet.
    /// </summary>
    public required IReadOnlyDictionary<ulong, IReadOnlyList<string>> PeerUrls { get; init; }

    /// <summary>Whether this store is connected to a member, by its ID.</summary>
    public Func<ulong, bool> IsConnected { get; init; } = _ => true;

    /// <summary>Returns random bits for the IDs of new members.</summary>
    public Func<ulong> NextRandom { get; init; } =
        static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <summary>Returns what is wrong with another part of this member, for its status; null if nothing is.</summary>
    public Func<string?> FindProblem { get; init; } = () => null;

    /// <summary>Returns why a client should send a write (true) or a read to another member; null if not.</summary>
    public Func<bool, string?> FindDiversion { get; init; } = _ => null;

    /// <summary>
    /// Runs the removal of a member if all groups can do without it, or throws a <see cref="GrpcException"/>.
    /// </summary>
    public Func<ulong, Func<Task>, CancellationToken, Task> GuardRemovalAsync { get; init; } =
        (_, remove, _) => remove();

    /// <summary>Runs before authentication is enabled. Throws a <see cref="GrpcException"/> to refuse.</summary>
    public Func<CancellationToken, Task> GuardUsersAsync { get; init; } = _ => Task.CompletedTask;

    /// <summary>
    /// Returns what must run before a transaction that writes; null if nothing must. That can add conditions to the
    /// transaction, or throw a <see cref="GrpcException"/>.
    /// </summary>
    public Func<TxnRequest, Func<CancellationToken, Task>?> FindTxnGuard { get; init; } = _ => null;

    /// <summary>The further groups that this store hosts, whose members follow those of etcd's group.</summary>
    public IReadOnlyList<GroupId> MoreGroups { get; init; } = [];

    /// <summary>Those of <see cref="MoreGroups"/> that always get the members of etcd's group.</summary>
    public IReadOnlyList<GroupId> GroupsWithAllMembers { get; init; } = [];

    /// <summary>Whether changes of members are refused while the quorum is at risk.</summary>
    public bool IsStrict { get; init; } = true;

    /// <summary>The maximum size of a request in bytes.</summary>
    public int RequestBytesMax { get; init; } = 1_572_864;

    /// <summary>The maximum number of operations in a transaction.</summary>
    public int TxnOperationsMax { get; init; } = 128;

    /// <summary>The maximum number of keys that the compares and ranges of a transaction may read.</summary>
    public long TxnKeysMax { get; init; } = 1_000_000;

    /// <summary>The quota: the bytes of data above which puts are refused.</summary>
    public long QuotaBytes { get; init; } = 2L * 1024 * 1024 * 1024;

    /// <summary>Limits the memory of the writes that wait at a gate, together with the member's other gates.</summary>
    public WaitingMemory WaitingWrites { get; init; } = new(WriteGate.WaitingBytesMax);

    /// <summary>
    /// The minimum time to live of a lease in seconds. Clients need it to find a new leader. etcd's is one and a half
    /// election timeouts, rounded up.
    /// </summary>
    public long LeaseTtlMin { get; init; } = 2;

    /// <summary>The timeout of a request. etcd's is five seconds plus two election timeouts.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>
    /// The time between progress notifications of watchers that requested them and have no events. Up to a tenth is
    /// added, different for each stream, so that not all of them are due at once.
    /// </summary>
    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long a token is valid after the login, even if it is in use; null: no limit.</summary>
    public TimeSpan? TokenLifetime { get; init; }

    /// <summary>How long a token is valid after its last use at this member; null: no limit.</summary>
    public TimeSpan? TokenIdleLimit { get; init; }

    /// <summary>How the tokens are signed as JSON Web Tokens; null: they are tokens of this cluster only.</summary>
    public JwtKeys? Jwt { get; init; }

    /// <summary>The time without a leader after which a watch stream ends if its client requires a leader.</summary>
    public TimeSpan LeaderLossTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Throws <see cref="ArgumentException"/> for a setting that is out of its bounds.</summary>
    public void Validate()
    {
        Require(RequestBytesMax > 0, nameof(RequestBytesMax), $"{RequestBytesMax}", "above 0");
        Require(TxnOperationsMax > 0, nameof(TxnOperationsMax), $"{TxnOperationsMax}", "above 0");
        Require(TxnKeysMax > 0, nameof(TxnKeysMax), $"{TxnKeysMax}", "above 0");
        Require(QuotaBytes > 0, nameof(QuotaBytes), $"{QuotaBytes}", "above 0");
        Require(LeaseTtlMin > 0, nameof(LeaseTtlMin), $"{LeaseTtlMin}", "above 0");
        Require(
            WatchProgressInterval > TimeSpan.Zero,
            nameof(WatchProgressInterval),
            $"{WatchProgressInterval}",
            "above 0");
        Require(
            TokenLifetime is null || TokenLifetime > TimeSpan.Zero,
            nameof(TokenLifetime),
            $"{TokenLifetime}",
            "above 0");
        Require(LeaderLossTimeout > TimeSpan.Zero, nameof(LeaderLossTimeout), $"{LeaderLossTimeout}", "above 0");
        Require(RequestTimeout > TimeSpan.Zero, nameof(RequestTimeout), $"{RequestTimeout}", "above 0");
    }

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is {value}; it must be {allowed}.", setting);
        }
    }
}
