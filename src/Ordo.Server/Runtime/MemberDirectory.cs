using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>
/// A member's data directory: locked while open, and marked with the identity that formation works with (INVARIANTS 9).
/// </summary>
internal sealed class MemberDirectory : IDisposable
{
    private const string IdentityFileName = "member";

    /// <summary>A marker file that exists while <see cref="QuarantineAndReset"/> quarantines the directory's files.</summary>
    private const string ResetMarkerFileName = "resetting";

    private readonly StorageLock _directoryLock;

    private MemberDirectory(IDisk disk, StorageLock storageLock, DirectoryIdentity identity)
    {
        Disk = disk;
        _directoryLock = storageLock;
        Identity = identity;
    }

    public IDisk Disk { get; }
    public DirectoryIdentity Identity { get; private set; }

    /// <summary>
    /// Opens the directory of a member, unless a running one holds it; a new one gets a mark that nobody else has.
    /// </summary>
    public static MemberDirectory Open(string path, MemberId member) =>
        Open(PosixDisk.CreateDirectory(path), path, member);

    /// <summary>The same over any disk; the path is only a name.</summary>
    internal static MemberDirectory Open(IDisk disk, string path, MemberId member, string settingPrefix = "--")
    {
        var storageLock = StorageLock.Acquire(disk);
        try
        {
            FinishInterruptedReset(disk);
            var identity = LoadAndValidateIdentity(disk, path);
            if (identity is null)
            {
                identity = new DirectoryIdentity(member, Guid.NewGuid(), Configuration: null);
                SaveIdentity(disk, identity);
            }
            else if (identity.Member != member)
            {
                throw new MemberInvariantException(
                    $"{path} is the directory of member {identity.Member}, not of member {member}. Start it with {settingPrefix}member {identity.Member}, or give another {settingPrefix}data."
                );
            }

            return new MemberDirectory(disk, storageLock, identity);
        }
        catch
        {
            storageLock.Dispose();
            throw;
        }
    }

    /// <summary>Writes the directories of a whole new cluster, as <c>ordo up</c> does.</summary>
    /// <param name="voters">How many of them vote, the first ones; null for all.</param>
    public static void BootstrapClusterDirectories(IReadOnlyDictionary<int, string> paths, int? voters = null)
    {
        var members = paths.Keys.Order().Select(id => new MemberId(id)).ToList();
        foreach (
            var identity in BootstrapMachine.CreateBootstrappedIdentities(Guid.NewGuid(), members, Guid.NewGuid, voters)
        )
        {
            var path = paths[identity.Member.Value];
            var disk = PosixDisk.CreateDirectory(path);
            if (LoadAndValidateIdentity(disk, path) is { HasEverStarted: true }) // Others are written again: an earlier attempt was cut short.
            {
                throw new MemberInvariantException(
                    $"{path} holds a member that has started. Put its cluster's ordo.json back beside it, or give another --data."
                );
            }

            SaveIdentity(disk, identity);
        }
    }

    /// <summary>All that the directory of a stopped member holds, for a restore when its cluster is lost.</summary>
    /// <remarks>
    /// Entries count that were not known to be committed: what a majority acknowledged can be among them.
    /// </remarks>
    /// <exception cref="MemberInvariantException">
    /// There is no member in the directory, or it has lost its log.
    /// </exception>
    public static (Guid Cluster, OrdoState State) RecoverStateIncludingUncommitted(string path)
    {
        var disk = new PosixDisk(path);
        if (LoadIdentity(disk) is not { HasEverStarted: true } identity)
        {
            throw new MemberInvariantException($"{path} is not the directory of a member that has run.");
        }

        using var directory = Open(disk, path, identity.Member);
        using var storage = directory.OpenStorage(new WalOptions());
        var state = storage.RecoveredState.StateMachineState;
        foreach (var entry in storage.RecoveredState.RaftState.Entries.Span)
        {
            if (entry.Kind == EntryKind.Command)
            {
                state.Apply(entry.Command.Span);
            }
            else if (entry.Kind == EntryKind.ConfigurationChange)
            {
                state.ApplyClusterConfiguration(entry.Command.Span);
            }
        }

        return (identity.Configuration!.ClusterId, state);
    }

    /// <summary>Opens the log and the snapshots.</summary>
    /// <exception cref="MemberInvariantException">
    /// The log is gone: the member would vote as if it never had (INVARIANTS 9).
    /// </exception>
    public MemberStorage OpenStorage(WalOptions options)
    {
        if (Identity.HasEverStarted && !WriteAheadLog.Exists(Disk))
        {
            throw new MemberInvariantException(
                $"Member {Identity.Member} has started over this directory before, but its log is gone. Put the files back; without them it must not vote."
            );
        }

        if (!Identity.HasEverStarted && WriteAheadLog.Exists(Disk))
        {
            QuarantineFiles(Disk, NewQuarantineFolderName()); // What a member promised under another identity is not what this one does: setting it aside was cut short.
        }

        return MemberStorage.Open(
            Disk,
            new StorageIdentity(Identity.Configuration!.ClusterId, Identity.Member),
            options,
            (uint)Random.Shared.Next(),
            IncarnationRecord.GetBaseIncarnation(Identity.MemberIdWithGeneration)
        );
    }

    /// <summary>
    /// Sets everything aside that the directory holds, and makes it one that belongs to no cluster yet.
    /// </summary>
    /// <returns>The folder in it where everything is now.</returns>
    public string QuarantineAndReset()
    {
        var folder = NewQuarantineFolderName();
        Disk.CreateFile(ResetMarkerFileName).Dispose();
        Disk.FlushDirectory();
        Disk.QuarantineFile(IdentityFileName, folder); // First, and durably: a log without it is nobody's, and half a log under it could pass for a whole one.
        Disk.FlushDirectory();
        QuarantineFiles(Disk, folder);
        Disk.DeleteFile(ResetMarkerFileName);
        UpdateIdentity(new DirectoryIdentity(Identity.Member, Guid.NewGuid(), Configuration: null));
        return folder;
    }

    public void UpdateIdentity(DirectoryIdentity identity)
    {
        SaveIdentity(Disk, identity);
        Identity = identity;
    }

    public void Dispose() => _directoryLock.Dispose();

    internal static string NewQuarantineFolderName() =>
        $"quarantine-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss}";

    private static void QuarantineFiles(IDisk disk, string folder)
    {
        foreach (
            var name in disk.ListFiles()
                .Where(name => name is not (StorageLock.FileName or IdentityFileName or ResetMarkerFileName))
        )
        {
            disk.QuarantineFile(name, folder);
        }

        disk.FlushDirectory();
    }

    /// <summary>Completes an interrupted <see cref="QuarantineAndReset"/>, or forgets one that had not moved anything.</summary>
    private static void FinishInterruptedReset(IDisk disk)
    {
        var names = disk.ListFiles();
        if (!names.Contains(ResetMarkerFileName))
        {
            return;
        }

        if (!names.Contains(IdentityFileName))
        {
            QuarantineFiles(disk, NewQuarantineFolderName());
        }

        disk.DeleteFile(ResetMarkerFileName);
        disk.FlushDirectory();
    }

    /// <summary>Returns the identity, or null for a new directory.</summary>
    /// <exception cref="MemberInvariantException">
    /// The directory is incomplete. Treating it as new would let a bootstrap issue its numbers again.
    /// </exception>
    private static DirectoryIdentity? LoadAndValidateIdentity(IDisk disk, string path)
    {
        var names = disk.ListFiles();
        if (names.Contains(PendingRestore.MarkerFileName))
        {
            throw new MemberInvariantException(PendingRestore.FormatUnfinishedRestoreError(path));
        }

        var identity = LoadIdentity(disk);
        if (
            identity is null
            && (WriteAheadLog.Exists(disk) || names.Any(name => name.EndsWith(".snap", StringComparison.Ordinal)))
        )
        {
            throw new MemberInvariantException(
                $"{path} contains a log or a snapshot, but the file '{IdentityFileName}' is missing. Put the file back. "
                    + "If it is lost, move the directory away, and then replace this member or restore a backup."
            );
        }

        return identity;
    }

    private static DirectoryIdentity? LoadIdentity(IDisk disk)
    {
        if (AtomicFile.TryLoad(disk, IdentityFileName) is not { } bytes)
        {
            return null;
        }

        return ClusterConfigurationCodec.TryReadDirectoryIdentity(bytes)
            ?? throw new MemberInvariantException(
                $"The file '{IdentityFileName}' is whole, but makes no sense to this version of Ordo."
            );
    }

    internal static void SaveIdentity(IDisk disk, DirectoryIdentity identity)
    {
        var writer = new ByteWriter();
        ClusterConfigurationCodec.WriteDirectoryIdentity(writer, identity);
        AtomicFile.Save(disk, IdentityFileName, writer.WrittenSpan);
    }
}
