namespace Sampan.Etcd.Machine.Users;

/// <summary>
/// The second byte of an <see cref="EtcdCommandKind.AuthChange"/>. The request of the method follows, with the hash of
/// a password instead of the password. Stored logs contain these numbers, so they never change.
/// </summary>
internal enum AuthChangeKind : byte
{
    /// <summary>Enables authentication. The key that signs tokens follows.</summary>
    Enable = 1,

    /// <summary>Disables authentication.</summary>
    Disable = 2,

    /// <summary>An <c>AuthUserAddRequest</c>.</summary>
    UserAdd = 3,

    /// <summary>An <c>AuthUserDeleteRequest</c>.</summary>
    UserDelete = 4,

    /// <summary>An <c>AuthUserChangePasswordRequest</c>.</summary>
    UserChangePassword = 5,

    /// <summary>An <c>AuthUserGrantRoleRequest</c>.</summary>
    UserGrantRole = 6,

    /// <summary>An <c>AuthUserRevokeRoleRequest</c>.</summary>
    UserRevokeRole = 7,

    /// <summary>An <c>AuthRoleAddRequest</c>.</summary>
    RoleAdd = 8,

    /// <summary>An <c>AuthRoleDeleteRequest</c>.</summary>
    RoleDelete = 9,

    /// <summary>An <c>AuthRoleGrantPermissionRequest</c>.</summary>
    RoleGrantPermission = 10,

    /// <summary>An <c>AuthRoleRevokePermissionRequest</c>.</summary>
    RoleRevokePermission = 11,
}
