using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <summary>
/// The reasons with which handshakes are refused. They appear in the logs of both stores and name the remedy. The
/// receiver may be any program, so they reveal nothing that it could use, such as the cluster ID or an incarnation.
/// </summary>
internal static class Refusals
{
    private const string Remedy = "empty its data directory, start it so that it creates no group, and add it by a "
        + "membership change";

    /// <summary>The other store belongs to another cluster.</summary>
    public static string Cluster(Handshake other) =>
        $"store {other.Store} belongs to cluster {other.ClusterId:x16}, and the store that it connected to does not: "
        + "one of them has another cluster name, the wrong address or the wrong data directory";

    /// <summary>No version of the protocol is common to both.</summary>
    public static string Protocol(Handshake self, Handshake other) =>
        $"store {other.Store} uses {Versions(other)} of the peer protocol, store {self.Store} {Versions(self)}: "
        + (other.Protocol < self.ProtocolMin ? Handshake.UpgradeRemedy : "upgrade one release at a time");

    /// <summary>A store that asks for the members has no version of the protocol in common with this one.</summary>
    public static string ProtocolOfNewcomer(Handshake self, Handshake question) =>
        $"the new member uses {Versions(question)} of the peer protocol, store {self.Store} {Versions(self)}: start "
        + "it with the release that the cluster runs";

    /// <summary>The handshake contains no store ID or no incarnation.</summary>
    public static string NotAMember(Handshake self) =>
        $"the handshake has no store ID or no incarnation: another program connected to store {self.Store}";

    /// <summary>The other store has the certificate of another host, and no proof that it is a member.</summary>
    public static string ForeignCertificate(Handshake self, Handshake other) =>
        $"the certificate of store {other.Store} is not valid for the host that store {self.Store} has for it: "
        + "correct the certificate, or that address";

    /// <summary>The handshake contains the store's own ID.</summary>
    public static string OwnId(Handshake self, Handshake other) => other.Incarnation == self.Incarnation
        ? $"store {self.Store} is connected to itself: one of the addresses of its peers is its own"
        : $"two stores were started as store {self.Store}: give one of them another ID and an empty data directory";

    /// <summary>The recovery generations differ.</summary>
    public static string Generation(Handshake self, Handshake other) =>
        other.RecoveryGeneration < self.RecoveryGeneration
        ? $"store {other.Store} has recovery generation {other.RecoveryGeneration}, store {self.Store} has "
            + $"{self.RecoveryGeneration}: it belongs to the majority that `recover` excluded; {Remedy}"
        : $"store {other.Store} has recovery generation {other.RecoveryGeneration}, store {self.Store} only "
            + $"{self.RecoveryGeneration}: store {self.Store} belongs to the majority that `recover` excluded; "
            + Remedy;

    /// <summary>A recovery excluded this store.</summary>
    public static string Fenced(Handshake self, Handshake other) =>
        $"store {self.Store} is excluded from the cluster: {Generation(self, other)}";

    /// <summary>
    /// A group was created here with its first configuration, although the store had joined a recovery.
    /// </summary>
    public static string Overtaken(
        StoreId self, GroupId group, ulong initial, ulong generation, bool mayBeReadmitted) =>
        $"store {self} is not active in group {group}: it was created here with recovery generation "
        + $"{initial}, but the store has {generation}, so the group may be one whose majority "
        + "`recover` excluded; "
        + (mayBeReadmitted ? $"add or readmit store {self} to the group by a membership change" : Remedy);

    /// <summary>The first configuration of a new group has another recovery generation.</summary>
    public static string OtherGeneration(StoreId self, GroupId group, Configuration initial, ulong generation) =>
        $"the configuration of group {group} has recovery generation {initial.RecoveryGeneration}, store {self} has "
        + $"{generation}: a group from before `recover` cannot be created again. Start this store so that it creates "
        + "no group, and add it by a membership change. A new group must have the recovery generation of its stores";

    /// <summary>Two recoveries reached the same generation.</summary>
    public static string RecoveredApart(Handshake self, Handshake other) =>
        $"store {other.Store} and store {self.Store} both have recovery generation {self.RecoveryGeneration}, but "
        + "from different runs of `recover`: they are two clusters now, and their data cannot be merged. Keep one of "
        + "them: stop the other one, empty its data directory and add it by a membership change";

    /// <summary>The store is unknown.</summary>
    public static string Unknown(StoreId other) =>
        $"the contacted store does not know store {other}: neither its settings nor the configurations of its groups "
        + "name it. To let it join, add it by a membership change; otherwise, one of them has the wrong address or "
        + "data directory";

    /// <summary>The limit of recorded stores is reached.</summary>
    public static string TooMany(StoreId self, StoreId other, int storesMax) =>
        $"store {self} has recorded {storesMax} stores, which is the limit, and does not know store {other}";

    /// <summary>A member returned with another incarnation than the committed one.</summary>
    public static string OtherIncarnation(StoreId store, Incarnation came) =>
        $"store {store} has incarnation {came}, but another one is recorded in the configuration: it lost its data "
        + "directory, or two stores run with this ID. A store that lost its data must not return as the same member, "
        + "because it lost votes and entries that it had acknowledged: replace it by itself in a membership change";

    /// <summary>A store returned with another incarnation than the recorded one.</summary>
    public static string NotTheRecorded(StoreId store, Incarnation came, bool hadLeader) =>
        $"store {store} has incarnation {came}, but another one was recorded: it lost its data directory, "
        + "or two stores run with this ID. " + (hadLeader
            ? "Replace a store that lost its data by itself in a membership change"
            : "No group on this store has had a leader yet: if the cluster never had one, empty all data directories "
                + "and start again; otherwise, replace the store by a membership change");

    /// <summary>Another store proves that this one has lost its data directory.</summary>
    public static string AnotherDisk(StoreId self, Handshake other) =>
        $"store {other.Store} ({other.Address ?? "without an address"}) has known another data directory at the "
        + $"address of store {self}: store {self} has lost its data, and must not begin a second history. "
        + "Replace it by a membership change";

    /// <summary>Two processes run with the same incarnation.</summary>
    public static string SecondProcess(StoreId store, StoreId by) =>
        $"store {store} already runs and answers store {by}, so one of its two processes has a copy of the data "
        + "directory. A copy would corrupt the cluster: create a second cluster from a backup";

    // The oldest hello has no lowest version, so that field means nothing for a store that is too old.
    private static string Versions(Handshake store) =>
        store.ProtocolMin == store.Protocol || store.Protocol < Handshake.OldestProtocol
            ? $"version {store.Protocol}"
            : $"versions {store.ProtocolMin} to {store.Protocol}";

    /// <summary>Newer handshakes of the same store are waiting.</summary>
    public static string Superseded(StoreId store) =>
        $"newer connections of store {store} wait for the same decision; this one is closed";
}
