namespace Sampan.Etcd.Machine;

/// <summary>The first byte of a result: why a command or query failed. A failed command changed nothing.</summary>
internal enum EtcdError : byte
{
    /// <summary>Success. The response follows.</summary>
    None = 0,

    /// <summary>The bytes are not a valid message.</summary>
    Malformed = 1,

    /// <summary>A put with <c>ignore_value</c> or <c>ignore_lease</c> for a key that does not exist.</summary>
    KeyNotFound = 2,

    /// <summary>A put with a lease that does not exist, or the revocation of one.</summary>
    LeaseNotFound = 3,

    /// <summary>The revision is compacted.</summary>
    Compacted = 4,

    /// <summary>The revision does not exist yet.</summary>
    FutureRevision = 5,

    /// <summary>A request without a key.</summary>
    EmptyKey = 6,

    /// <summary>A put with both a value and <c>ignore_value</c>.</summary>
    ValueProvided = 7,

    /// <summary>A put with both a lease and <c>ignore_lease</c>.</summary>
    LeaseProvided = 8,

    /// <summary>A transaction with more operations than the limit.</summary>
    TooManyOperations = 9,

    /// <summary>A transaction that changes a key twice.</summary>
    DuplicateKey = 10,

    /// <summary>An unknown sort order or sort target.</summary>
    InvalidSort = 11,

    /// <summary>
    /// The response would exceed the size of a message. This is the only error after which the command may have changed
    /// data.
    /// </summary>
    ResponseTooLarge = 12,

    /// <summary>A transaction whose compares and ranges would read more keys than allowed.</summary>
    TooManyKeys = 13,

    /// <summary>A grant with the ID of an existing lease.</summary>
    LeaseExists = 14,

    /// <summary>A grant with a time to live above the maximum.</summary>
    TtlTooLarge = 15,

    /// <summary>A request without a user while authentication is enabled, or a new user without a name.</summary>
    UserNameEmpty = 16,

    /// <summary>The user may not do this.</summary>
    PermissionDenied = 17,

    /// <summary>A token from before the user's password changed, or of a deleted user.</summary>
    InvalidToken = 18,

    /// <summary>Authentication cannot be enabled without a user <c>root</c>.</summary>
    RootUserMissing = 19,

    /// <summary>Authentication cannot be enabled while the user <c>root</c> lacks the role <c>root</c>.</summary>
    RootRoleMissing = 20,

    /// <summary>A new user with the name of an existing one.</summary>
    UserExists = 21,

    /// <summary>A user that does not exist.</summary>
    UserNotFound = 22,

    /// <summary>A new role without a name.</summary>
    RoleNameEmpty = 23,

    /// <summary>A new role with the name of an existing one.</summary>
    RoleExists = 24,

    /// <summary>A role that does not exist.</summary>
    RoleNotFound = 25,

    /// <summary>A revoked role that the user does not have.</summary>
    RoleNotGranted = 26,

    /// <summary>A revoked permission that the role does not have.</summary>
    PermissionNotGranted = 27,

    /// <summary>A grant without a permission.</summary>
    PermissionNotGiven = 28,

    /// <summary>The last access to the management of users would be lost.</summary>
    InvalidAuthManagement = 29,

    /// <summary>A read would return a revision from before a restore. Any command ends this state.</summary>
    Restored = 30,
}
