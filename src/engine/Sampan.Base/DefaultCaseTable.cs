using System.Collections.Frozen;

namespace Sampan.Base;

/// <summary>The release that introduced each <see cref="DefaultCase"/>.</summary>
internal static class DefaultCaseTable
{
    private static readonly FrozenDictionary<DefaultCase, ReleaseDefaults> _releases =
        new Dictionary<DefaultCase, ReleaseDefaults>
        {
            // Services
            { DefaultCase.MissingTopicPrefix, ReleaseDefaults.Release03 },
            { DefaultCase.InvalidSenderSetting, ReleaseDefaults.Release03 },
            { DefaultCase.OtherMessageType, ReleaseDefaults.Release03 },
            { DefaultCase.SeveralMatchingHandlers, ReleaseDefaults.Release04 },
            { DefaultCase.InvalidQuota, ReleaseDefaults.Release03 },
            { DefaultCase.RedeclaredJob, ReleaseDefaults.Release03 },
            { DefaultCase.OversizedDeadLetter, ReleaseDefaults.Release03 },
            { DefaultCase.MessageIdPerTenant, ReleaseDefaults.Release03 },
            { DefaultCase.DoubtfulOutboxMessage, ReleaseDefaults.Release03 },
            { DefaultCase.IncompleteOutboxRetry, ReleaseDefaults.Release03 },
            { DefaultCase.UnsavedOutboxMessage, ReleaseDefaults.Release03 },
            { DefaultCase.ContextWithoutOutbox, ReleaseDefaults.Release03 },
            { DefaultCase.MySqlLockPerKey, ReleaseDefaults.Release03 },
            { DefaultCase.TenantWithUnsentMessages, ReleaseDefaults.Release03 },
            { DefaultCase.CheckedGrpcRefusal, ReleaseDefaults.Release03 },
            { DefaultCase.SecondInboxUse, ReleaseDefaults.Release03 },
            { DefaultCase.FailureAsInboxResult, ReleaseDefaults.Release03 },
            { DefaultCase.RefusalAfterDone, ReleaseDefaults.Release03 },
            { DefaultCase.SuccessAfterInboxError, ReleaseDefaults.Release03 },
            { DefaultCase.RefusalAfterUnknownOutcome, ReleaseDefaults.Release03 },
            { DefaultCase.SagaWithoutIdInInbox, ReleaseDefaults.Release03 },
            { DefaultCase.AnswerWithoutResult, ReleaseDefaults.Release03 },
            { DefaultCase.UnreadableJsonValue, ReleaseDefaults.Release03 },
            { DefaultCase.AbstractMessageType, ReleaseDefaults.Release03 },
            { DefaultCase.PartialSagaInput, ReleaseDefaults.Release03 },
            { DefaultCase.FinishedSagaId, ReleaseDefaults.Release03 },
            { DefaultCase.OwnResilienceHandler, ReleaseDefaults.Release03 },
            { DefaultCase.StandardResilienceHandler, ReleaseDefaults.Release04 },
            { DefaultCase.TlsErrorAtStart, ReleaseDefaults.Release03 },
            { DefaultCase.MissedJob, ReleaseDefaults.Release03 },

            // Stores and clients
            { DefaultCase.EmptyStores, ReleaseDefaults.Release03 },
            { DefaultCase.SilentStoreAtFounding, ReleaseDefaults.Release03 },
            { DefaultCase.RestoreWithoutGroup, ReleaseDefaults.Release03 },
            { DefaultCase.UndecidedAccess, ReleaseDefaults.Release03 },
            { DefaultCase.UnverifiedReplay, ReleaseDefaults.Release03 },
            { DefaultCase.NondeterministicReplay, ReleaseDefaults.Release03 },
            { DefaultCase.RenamedCommandProperty, ReleaseDefaults.Release03 },
            { DefaultCase.RenamedStateProperty, ReleaseDefaults.Release03 },
            { DefaultCase.ChangedSnapshotData, ReleaseDefaults.Release03 },
            { DefaultCase.UnrestorableState, ReleaseDefaults.Release03 },
            { DefaultCase.InexactBackup, ReleaseDefaults.Release03 },
            { DefaultCase.RepeatedDivergence, ReleaseDefaults.Release03 },
            { DefaultCase.PartialValue, ReleaseDefaults.Release03 },
            { DefaultCase.UnknownCommandProperty, ReleaseDefaults.Release04 },
            { DefaultCase.ScanInTransaction, ReleaseDefaults.Release03 },
            { DefaultCase.ReadOfOwnWrite, ReleaseDefaults.Release03 },
            { DefaultCase.RestoredSequence, ReleaseDefaults.Release03 },
            { DefaultCase.WriteToHeldLock, ReleaseDefaults.Release03 },
            { DefaultCase.LockOnPermanentKey, ReleaseDefaults.Release03 },
            { DefaultCase.SharedKeyValueClient, ReleaseDefaults.Release03 },
            { DefaultCase.EnumNames, ReleaseDefaults.Release03 },

            // Members and commands
            { DefaultCase.TooFewReplicas, ReleaseDefaults.Release03 },
            { DefaultCase.HistoryNearQuota, ReleaseDefaults.Release03 },
            { DefaultCase.AutomaticUpgradeHold, ReleaseDefaults.Release03 },
            { DefaultCase.RememberedExclusion, ReleaseDefaults.Release03 },
            { DefaultCase.RenamedMemberCopy, ReleaseDefaults.Release03 },
            { DefaultCase.LoneMemberCopy, ReleaseDefaults.Release03 },
            { DefaultCase.FounderDialedByOtherCluster, ReleaseDefaults.Release03 },
            { DefaultCase.MessagesInBackup, ReleaseDefaults.Release03 },
            { DefaultCase.RestoreWithoutToken, ReleaseDefaults.Release03 },
            { DefaultCase.RestoreWithOtherMembers, ReleaseDefaults.Release03 },
            { DefaultCase.OffsetsAfterLoss, ReleaseDefaults.Release04 },
            { DefaultCase.ReservedDatabaseName, ReleaseDefaults.Release03 },
            { DefaultCase.RiskyShardMove, ReleaseDefaults.Release03 },
            { DefaultCase.ReleaseInExport, ReleaseDefaults.Release04 },
            { DefaultCase.InconsistentExport, ReleaseDefaults.Release03 },
            { DefaultCase.DoubtfulImportFile, ReleaseDefaults.Release03 },
            { DefaultCase.UnusedKmsPrefix, ReleaseDefaults.Release03 },
        }.ToFrozenDictionary();

    /// <summary>Returns the earliest defaults that have a case.</summary>
    public static ReleaseDefaults ReleaseOf(DefaultCase defaultCase) => _releases[defaultCase];
}
