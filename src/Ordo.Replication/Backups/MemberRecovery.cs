using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>The state in the data directory of one member of a lost cluster.</summary>
/// <param name="Configuration">The configuration of the lost cluster, as the member last stored it.</param>
/// <param name="State">The state after the last entry that the member knew to be committed.</param>
/// <param name="DroppedEntryCount">How many later entries of the member's log were not applied.</param>
public sealed record RecoveredMember(ClusterConfiguration Configuration, OrdoState State, int DroppedEntryCount);

/// <summary>Rebuilds the state from a stopped member's snapshot and log, so that a new cluster can use it.</summary>
/// <remarks>
/// Only committed entries are applied. Suppose that a leader that was cut off has an entry which gives number 7 to the
/// key A. The other members never saw that entry, and gave number 7 to the key B. If the new cluster applied the entry,
/// a retry of A would get B's number, and no resume could prevent that. The member cannot tell such an entry from one
/// that did commit, so both are dropped. Their keys then get new numbers, as after the restore of a backup.
/// </remarks>
public static class MemberRecovery
{
    /// <summary>Reads a directory without changing it, so it may be read-only.</summary>
    /// <param name="path">The path of the directory, for messages.</param>
    /// <param name="target">Receives a copy of the history. The state can read it until the target is closed.</param>
    /// <param name="modules">The state machine's modules, or null for the default modules.</param>
    /// <param name="onProgress">Receives the number of bytes that have been copied.</param>
    /// <exception cref="MemberInvariantException">The directory holds no member, or its log is missing.</exception>
    public static RecoveredMember Read(
        IDisk disk,
        string path,
        SnapshotImport target,
        ModuleSet? modules = null,
        Action<long>? onProgress = null
    )
    {
        // A running member has a lock file. A copy of its directory may lack one, and then needs no lock.
        using var directoryLock = disk.ListFiles().Contains(StorageLock.FileName) ? StorageLock.Acquire(disk) : null;
        var identity = LoadIdentity(disk, path);
        var configuration = identity.Configuration!;
        var (snapshots, log) = MemberStorage.ReadLog(
            disk,
            new StorageIdentity(configuration.ClusterId, identity.Member)
        );
        var state = MemberStorage.LoadLatestState(snapshots, modules ?? OrdoModules.Default, configuration);
        var historyFiles = snapshots.Latest?.HistoryFiles ?? [];
        target.CopyFiles(historyFiles, snapshots.Read, onProgress);
        target.AttachHistory(state, historyFiles);

        var committed = GetCommittedEntries(log, identity, state);
        foreach (var entry in committed.Span)
        {
            if (entry.Kind == EntryKind.Command)
            {
                state.Apply(entry.Command.Span);
            }
            else if (entry.Kind == EntryKind.ConfigurationChange)
            {
                ClusterConfigurationCodec.ApplyLogEntry(state, entry.Command.Span);
            }
        }

        return new RecoveredMember(configuration, state, log.Entries.Length - committed.Length);
    }

    private static DirectoryIdentity LoadIdentity(IDisk disk, string path)
    {
        if (MemberDirectory.LoadVerifiedIdentity(disk, path) is not { HasEverStarted: true } identity)
        {
            throw new MemberInvariantException(
                $"{path} is not the directory of a previously started member. "
                    + "Specify the data directory of one member, such as ordo-data/member-1."
            );
        }

        if (!WriteAheadLog.Exists(disk))
        {
            throw new MemberInvariantException(
                $"Member {identity.Member} has used {path}, but its log is missing. Put the log files back, or recover "
                    + "from another member."
            );
        }

        return identity;
    }

    /// <summary>Returns the entries up to the stored commit index, or all entries of a sole voter.</summary>
    /// <remarks>
    /// The entries after the commit index are normally unsafe, because the other members may have committed different
    /// entries at the same indexes. That cannot happen if this member is the only voter at the end of its log, because
    /// nothing can be committed without it.
    /// </remarks>
    private static ReadOnlyMemory<RaftEntry> GetCommittedEntries(
        RaftRecoveredState log,
        DirectoryIdentity identity,
        OrdoState state
    )
    {
        var membership = LogReplay.FindLastMembership(log, state, identity.Configuration!);
        if (membership.Voters is [var voter] && voter == identity.MemberIdWithGeneration)
        {
            return log.Entries;
        }

        return log.Entries[..(int)Math.Clamp(log.CommitIndex - log.SnapshotIndex, 0, log.Entries.Length)];
    }
}
