namespace Sampan.Base;

/// <summary>A situation in which the setting <c>Defaults</c> selects the behavior.</summary>
/// <remarks>
/// Each summary states the behavior from the release on that <see cref="DefaultCaseTable"/> gives the case. Each case
/// has a row in docs/reference/defaults.md. The numbers are never stored or sent, so the order can change.
/// </remarks>
internal enum DefaultCase
{
    // Services

    /// <summary>A service with messages and another root does not start without a topic prefix.</summary>
    MissingTopicPrefix,

    /// <summary>A service that only sends messages checks their settings at its start.</summary>
    InvalidSenderSetting,

    /// <summary>A message of another type than that of the only handler becomes a dead letter.</summary>
    OtherMessageType,

    /// <summary>Every handler whose type matches a message gets it, and not only the most specific one.</summary>
    SeveralMatchingHandlers,

    /// <summary>A release of the configuration with an invalid quota is rejected.</summary>
    InvalidQuota,

    /// <summary>A start that declares a job again keeps the progress of its simple triggers and its data.</summary>
    RedeclaredJob,

    /// <summary>A message whose dead letter is too large for its topic waits.</summary>
    OversizedDeadLetter,

    /// <summary>Equal messages that one call sends for several tenants have different IDs.</summary>
    MessageIdPerTenant,

    /// <summary>A save throws if it is unclear whether an outbox message matches the changes.</summary>
    DoubtfulOutboxMessage,

    /// <summary>A commit throws if a retry has not saved all that an earlier attempt has saved.</summary>
    IncompleteOutboxRetry,

    /// <summary>A commit throws if one of its messages is not saved.</summary>
    UnsavedOutboxMessage,

    /// <summary>The start fails if the options of a context lack the outbox.</summary>
    ContextWithoutOutbox,

    /// <summary>Each key of an outbox in MySQL or MariaDB has its own lock.</summary>
    MySqlLockPerKey,

    /// <summary>The removal of a tenant with unsent messages fails.</summary>
    TenantWithUnsentMessages,

    /// <summary>A refusal reaches the saga even if a gRPC service has read its status and returns a reply.</summary>
    CheckedGrpcRefusal,

    /// <summary>The second use of the same inbox in one call throws.</summary>
    SecondInboxUse,

    /// <summary>An inbox call throws if its work returns false or an HTTP error.</summary>
    FailureAsInboxResult,

    /// <summary>A saga waits for an operator if a step refuses after its inbox has recorded it as done.</summary>
    RefusalAfterDone,

    /// <summary>A success that a step reports after its inbox call has thrown counts as an error.</summary>
    SuccessAfterInboxError,

    /// <summary>A step that refuses after a call or a commit with an unknown outcome is undone too.</summary>
    RefusalAfterUnknownOutcome,

    /// <summary>The work of an inbox cannot start a saga without an ID.</summary>
    SagaWithoutIdInInbox,

    /// <summary>An answer of a step that lacks the properties of its result type counts as an error.</summary>
    AnswerWithoutResult,

    /// <summary>The start fails if JSON cannot read a value of a message, an input or a result.</summary>
    UnreadableJsonValue,

    /// <summary>The start fails if JSON cannot create the abstract message type of a handler.</summary>
    AbstractMessageType,

    /// <summary>A saga refuses an input that would lose properties of a derived type.</summary>
    PartialSagaInput,

    /// <summary>An ID that the caller of a saga has chosen is remembered for a day.</summary>
    FinishedSagaId,

    /// <summary>The application's own standard resilience handlers retry only what is safe.</summary>
    OwnResilienceHandler,

    /// <summary>No resilience handler is added to HTTP clients, so their calls have no time limit of Sampan.</summary>
    StandardResilienceHandler,

    /// <summary>The start fails if no member answers and a TLS handshake has failed.</summary>
    TlsErrorAtStart,

    /// <summary>The misfire policy decides about a job that was due while no instance was running.</summary>
    MissedJob,

    // Stores and clients

    /// <summary>A store without a list of stores starts only in the environment Development.</summary>
    EmptyStores,

    /// <summary>An only founder creates a group after the other stores have answered that they lack it.</summary>
    SilentStoreAtFounding,

    /// <summary>A store does not start if its restore lacks a declared group.</summary>
    RestoreWithoutGroup,

    /// <summary><c>MapSampan</c> refuses all callers until the application decides about access.</summary>
    UndecidedAccess,

    /// <summary>A group is refused if no store can verify what a new version has replayed.</summary>
    UnverifiedReplay,

    /// <summary>A replica stops serving if a command that is not deterministic changes its replay.</summary>
    NondeterministicReplay,

    /// <summary>A group stops at a stored command with a renamed property.</summary>
    RenamedCommandProperty,

    /// <summary>A group stops at a snapshot with a renamed property.</summary>
    RenamedStateProperty,

    /// <summary>A group stops if loading its snapshot drops or changes data.</summary>
    ChangedSnapshotData,

    /// <summary>A state that JSON cannot restore is never reloaded to shorten the log.</summary>
    UnrestorableState,

    /// <summary>A backup fails if it could not restore the state exactly.</summary>
    InexactBackup,

    /// <summary>A state that differs from the majority again after its repair is repaired again.</summary>
    RepeatedDivergence,

    /// <summary>A request throws if JSON would lose a part of its command, query or result.</summary>
    PartialValue,

    /// <summary>A store refuses the command of a client if it has data in a property that the store lacks.</summary>
    UnknownCommandProperty,

    /// <summary>A scan or a count through the store throws if its transaction cannot protect it.</summary>
    ScanInTransaction,

    /// <summary>A read through the store sees the writes of its transaction.</summary>
    ReadOfOwnWrite,

    /// <summary>A sequence continues at the current time after a restore, a recovery or an import.</summary>
    RestoredSequence,

    /// <summary>A write to the key of a lock that the client holds throws.</summary>
    WriteToHeldLock,

    /// <summary>A lock never replaces a key without an expiry.</summary>
    LockOnPermanentKey,

    /// <summary>An embedded store returns the same client of the key-value store each time.</summary>
    SharedKeyValueClient,

    /// <summary>States and commands store enums as names.</summary>
    EnumNames,

    // Members and commands

    /// <summary>A topic that asks for more replicas than the cluster has is refused.</summary>
    TooFewReplicas,

    /// <summary>The history is compacted near any quota, for all kinds of keys.</summary>
    HistoryNearQuota,

    /// <summary>A member holds back new formats when it meets a member with older ones.</summary>
    AutomaticUpgradeHold,

    /// <summary>A member or a store that a recovery has excluded does not start again.</summary>
    RememberedExclusion,

    /// <summary>A member with another name and an unannounced address is refused as a copy.</summary>
    RenamedMemberCopy,

    /// <summary>A member with an unannounced address that lists only itself is refused as a copy.</summary>
    LoneMemberCopy,

    /// <summary>An only founder without data does not start if a member of another cluster dials it.</summary>
    FounderDialedByOtherCluster,

    /// <summary><c>backup save</c> saves all messages.</summary>
    MessagesInBackup,

    /// <summary>A restore for several members needs its own cluster token.</summary>
    RestoreWithoutToken,

    /// <summary><c>backup restore</c> refuses settings that list other members than the backup.</summary>
    RestoreWithOtherMembers,

    /// <summary>A restored, recovered or rescued partition continues at its end, and not at the time.</summary>
    OffsetsAfterLoss,

    /// <summary>A move of a shard reserves the name of the old database.</summary>
    ReservedDatabaseName,

    /// <summary>A move that can expose a password or break custom types is refused.</summary>
    RiskyShardMove,

    /// <summary><c>config get</c> adds the release to JSON, even if the output is not a file.</summary>
    ReleaseInExport,

    /// <summary><c>kv export</c> fails if it cannot read the keys at one point in time.</summary>
    InconsistentExport,

    /// <summary><c>kv import</c> refuses a file with a second tab or a quoted key.</summary>
    DoubtfulImportFile,

    /// <summary><c>kms status</c> fails for a prefix that no API server uses.</summary>
    UnusedKmsPrefix,
}
