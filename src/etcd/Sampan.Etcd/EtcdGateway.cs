using Sampan.Grpc;

namespace Sampan.Etcd;

/// <summary>The paths at which etcd's methods can be called with JSON.</summary>
internal static class EtcdGateway
{
    // Clients of etcd 3.3 use the second prefix, which etcd still accepts. Python's etcd3gw uses the third one, of etcd
    // 3.2, unless a program gives it another one.
    private static readonly string[] _prefixes = ["/v3/", "/v3beta/", "/v3alpha/"];

    private static readonly (string Service, (string Method, string Path)[] Methods)[] _table =
    [
        ("etcdserverpb.KV",
        [
            ("Range", "kv/range"),
            ("Put", "kv/put"),
            ("DeleteRange", "kv/deleterange"),
            ("Txn", "kv/txn"),
            ("Compact", "kv/compaction"),
        ]),
        ("etcdserverpb.Watch", [("Watch", "watch")]),
        ("etcdserverpb.Lease",
        [
            ("LeaseGrant", "lease/grant"),
            ("LeaseRevoke", "lease/revoke"),
            ("LeaseRevoke", "kv/lease/revoke"),
            ("LeaseKeepAlive", "lease/keepalive"),
            ("LeaseTimeToLive", "lease/timetolive"),
            ("LeaseTimeToLive", "kv/lease/timetolive"),
            ("LeaseLeases", "lease/leases"),
            ("LeaseLeases", "kv/lease/leases"),
        ]),
        ("etcdserverpb.Cluster",
        [
            ("MemberAdd", "cluster/member/add"),
            ("MemberRemove", "cluster/member/remove"),
            ("MemberUpdate", "cluster/member/update"),
            ("MemberList", "cluster/member/list"),
            ("MemberPromote", "cluster/member/promote"),
        ]),
        ("etcdserverpb.Maintenance",
        [
            ("Alarm", "maintenance/alarm"),
            ("Status", "maintenance/status"),
            ("Defragment", "maintenance/defragment"),
            ("Hash", "maintenance/hash"),
            ("HashKV", "maintenance/hashkv"),
            ("Snapshot", "maintenance/snapshot"),
            ("MoveLeader", "maintenance/transfer-leadership"),
            ("Downgrade", "maintenance/downgrade"),
        ]),
        ("etcdserverpb.Auth",
        [
            ("AuthEnable", "auth/enable"),
            ("AuthDisable", "auth/disable"),
            ("AuthStatus", "auth/status"),
            ("Authenticate", "auth/authenticate"),
            ("UserAdd", "auth/user/add"),
            ("UserGet", "auth/user/get"),
            ("UserList", "auth/user/list"),
            ("UserDelete", "auth/user/delete"),
            ("UserChangePassword", "auth/user/changepw"),
            ("UserGrantRole", "auth/user/grant"),
            ("UserRevokeRole", "auth/user/revoke"),
            ("RoleAdd", "auth/role/add"),
            ("RoleGet", "auth/role/get"),
            ("RoleList", "auth/role/list"),
            ("RoleDelete", "auth/role/delete"),
            ("RoleGrantPermission", "auth/role/grant"),
            ("RoleRevokePermission", "auth/role/revoke"),
        ]),
        ("v3lockpb.Lock", [("Lock", "lock/lock"), ("Unlock", "lock/unlock")]),
        ("v3electionpb.Election",
        [
            ("Campaign", "election/campaign"),
            ("Proclaim", "election/proclaim"),
            ("Leader", "election/leader"),
            ("Observe", "election/observe"),
            ("Resign", "election/resign"),
        ]),
    ];

    /// <summary>Returns all paths with their methods.</summary>
    public static JsonGateway Build() => new()
    {
        Methods = (from prefix in _prefixes
                   from service in _table
                   from method in service.Methods
                   select KeyValuePair.Create(prefix + method.Path, $"{service.Service}/{method.Method}"))
            .ToDictionary(StringComparer.Ordinal),
    };
}
