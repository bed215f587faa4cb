namespace Ordo.Simulation;

/// <summary>Counts the events of a run, to show which situations the run tested.</summary>
internal sealed class SimulationCounters
{
    public long MemberSteps;
    public long LogFlushes;
    public long PeerMessagesSent;
    public long PeerMessagesLost;
    public long PeerMessagesDuplicated;
    public long PeerMessagesReordered;
    public long ProcessStarts;
    public long RestartsFromSnapshot;
    public long BackupRestores;
    public long RecoveriesFromLearners;
    public long EntriesDroppedByRecovery;
    public long KeysKeptByRecovery;
    public long KeysLostByRecovery;
    public long SequencesSuspendedInBackups;
    public long RequestsRejectedAsSuspended;
    public long LeadersElected;
    public long StopsOnDiskError;
    public long GracefulShutdowns;
    public long ReadinessProbesPassed;
    public long ReadinessProbesFailed;
    public long DirectoriesQuarantined;
    public long RollbacksDetected;
    public long CorruptionsAtStartup;
    public long CorruptionsWhileRunning;
    public long DiskFullEvents;
    public long WritesBlockedOnFullDisk;
    public long SnapshotsSaved;
    public long SnapshotSaveFailures;
    public long LogReadsForFollowers;
    public long SnapshotTransfersRestarted;
    public long SnapshotTransfersResumed;
    public long SnapshotsInstalled;
    public long SnapshotInstallFailures;
    public long SegmentsReleased;
    public long CommandAttempts;
    public long CommandsCompleted;
    public long CommandsUnavailable;
    public long CommandsWithUnknownOutcome;
    public long ResultsReplayed;
    public long BatchesApplied;
    public long ResultsReplayedInBatches;
    public long LinearizableReadAttempts;
    public long LinearizableReadsSucceeded;
    public long LocalReads;
    public long TopicQuotaRejections;
    public long KeyQuotaRejections;
    public long RegisterQuotaRejections;
    public long UserQuotaRejections;
    public long DiskBudgetRejections;
    public long MergedKeyedRequests;
    public long MergedDocumentRequests;
    public long MergedInvalidRequests;
    public long WritesCanceledInFlight;
    public long OverlappingSessionCalls;
    public long SilentMembersLeft;
    public long RequestsThrottled;
    public long RequestsInEvictedSessions;
    public long ExecutedRequestsRetriedAfterEviction;
    public long StateReadsServed;
    public long TopicMessagesRead;
    public long OffsetOutOfRangeReads;
    public long AcknowledgmentsAfterMove;
    public long DeadLettersReplayed;
    public long HistoryReadsFailed;
    public long HistoryRepairs;
    public long HistoryReloads;
    public long DiskSpaceRejections;
    public long KeysFoundOnDisk;
    public long MessagesReadFromDisk;
    public long DocumentRetriesAfterRetention;
    public long DocumentKeysTrimmed;
    public long DocumentKeysFreedAndUsedAgain;
    public long ReadsDuringLeaderFault;
    public long ReadsAfterLeaderFault;
    public long LeasesExpired;
    public long LeasesRevoked;
    public long LeasesEndedWhileWaiting;
    public long LeasesLeftToIdleCluster;
    public long WrongLeasePasswords;
    public long ExpiriesOvertakenByRenewal;
    public long ExpiriesAfterInterruption;
    public long LocksGranted;
    public long LockHandovers;
    public long SharedSemaphoreGrants;
    public long LockReservationsEnded;
    public long LockHoldersPaused;
    public long LockHoldersPartitioned;
    public long LockHoldersKilled;
    public long LockHoldersRestored;
    public long FencedWritesApplied;
    public long FencedWritesRejected;
    public long FencedWritesReplayedAfterLoss;
    public long SessionsReattached;
    public long StaleResumesRejected;
    public long WritesRejectedAfterGap;
    public long WritesRejectedAfterReattach;
    public long TreeUpdatesApplied;
    public long TreeUpdatesRolledBack;
    public long EphemeralsEndedWithLease;
    public long EphemeralOwnersRestored;
    public long ContainersSwept;
    public long TtlNodesSwept;
    public long WatchEventsReceived;
    public long WatchesFiredOnReconnect;
    public long InitializationsSucceeded;
    public long InitializationsRefused;
    public long InitializationsTimedOut;
    public long FaultsDuringInitialization;
    public long DisksLostDuringInitialization;
    public long DisksReturnedDuringInitialization;

    /// <summary>The total number of command attempts and sequence reads.</summary>
    public long ClientOperations => CommandAttempts + LinearizableReadAttempts + LocalReads;

    /// <summary>Adds what another run counted.</summary>
    public void Add(SimulationCounters other)
    {
        foreach (var field in typeof(SimulationCounters).GetFields())
        {
            field.SetValue(this, (long)field.GetValue(this)! + (long)field.GetValue(other)!);
        }
    }

    public IEnumerable<(string Name, long Count)> GetAll() =>
        typeof(SimulationCounters).GetFields().Select(field => (field.Name, (long)field.GetValue(this)!));
}
