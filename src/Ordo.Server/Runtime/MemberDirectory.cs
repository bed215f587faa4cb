using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>
/// A member's data directory: locked while open, and marked with the identity that formation works with (PROMISES 9).
/// </summary>
internal sealed class MemberDirectory : IDisposable
{
    private const string IdentityName = "member";

    /// <summary>A marker file that exists while <see cref="BeginAnew"/> quarantines the directory's files.</summary>
    private const string ResetMarkerName = "resetting";

    private readonly StorageLock _lock;

    private MemberDirectory(IDisk disk, StorageLock held, DirectoryIdentity identity)
    {
        Disk = disk;
        _lock = held;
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
        var held = StorageLock.Take(disk);
        try
        {
            FinishReset(disk);
            var identity = LoadComplete(disk, path);
            if (identity is null)
            {
                identity = new DirectoryIdentity(member, Guid.NewGuid(), Roster: null);
                Save(disk, identity);
            }
            else if (identity.Member != member)
            {
                throw new MemberInvariantException(
                    $"{path} is the directory of member {identity.Member}, not of member {member}. Start it with {settingPrefix}member {identity.Member}, or give another {settingPrefix}data."
                );
            }

            return new MemberDirectory(disk, held, identity);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Writes the directories of a whole new cluster, as <c>ordo up</c> does.</summary>
    /// <param name="voters">How many of them vote, the first ones; null for all.</param>
    public static void FormAtOnce(IReadOnlyDictionary<int, string> paths, int? voters = null)
    {
        var members = paths.Keys.Order().Select(id => new MemberId(id)).ToList();
        foreach (var identity in Formation.FormAtOnce(Guid.NewGuid(), members, Guid.NewGuid, voters))
        {
            var path = paths[identity.Member.Value];
            var disk = PosixDisk.CreateDirectory(path);
            if (LoadComplete(disk, path) is { Started: true }) // Others are written again: an earlier attempt was cut short.
            {
                throw new MemberInvariantException(
                    $"{path} holds a member that has started. Put its cluster's ordo.json back beside it, or give another --data."
                );
            }

            Save(disk, identity);
        }
    }

    /// <summary>All that the directory of a stopped member holds, for a restore when its cluster is lost.</summary>
    /// <remarks>
    /// Entries count that were not known to be committed: what a majority acknowledged can be among them.
    /// </remarks>
    /// <exception cref="MemberInvariantException">
    /// There is no member in the directory, or it has lost its log.
    /// </exception>
    public static (Guid Cluster, OrdoState State) Recover(string path)
    {
        var disk = new PosixDisk(path);
        if (Load(disk) is not { Started: true } identity)
        {
            throw new MemberInvariantException($"{path} is not the directory of a member that has run.");
        }

        using var directory = Open(disk, path, identity.Member);
        using var storage = directory.OpenStorage(new WalOptions());
        var state = storage.Recovered.State;
        foreach (var entry in storage.Recovered.Order.Entries.Span)
        {
            if (entry.Kind == EntryKind.Command)
            {
                state.Apply(entry.Command.Span);
            }
            else if (entry.Kind == EntryKind.Members)
            {
                state.ChangeMembers(entry.Command.Span);
            }
        }

        return (identity.Roster!.Cluster, state);
    }

    /// <summary>Opens the log and the snapshots.</summary>
    /// <exception cref="MemberInvariantException">
    /// The log is gone: the member would vote as if it never had (PROMISES 9).
    /// </exception>
    public MemberStorage OpenStorage(WalOptions options)
    {
        if (Identity.Started && !WriteAheadLog.Exists(Disk))
        {
            throw new MemberInvariantException(
                $"Member {Identity.Member} has started over this directory before, but its log is gone. Put the files back; without them it must not vote."
            );
        }

        if (!Identity.Started && WriteAheadLog.Exists(Disk))
        {
            SetAside(Disk, NewFolder()); // What a member promised under another identity is not what this one does: setting it aside was cut short.
        }

        return MemberStorage.Open(
            Disk,
            new LogIdentity(Identity.Roster!.Cluster, Identity.Member),
            options,
            (uint)Random.Shared.Next(),
            Incarnation.FirstBoot(Identity.Id)
        );
    }

    /// <summary>
    /// Sets everything aside that the directory holds, and makes it one that belongs to no cluster yet.
    /// </summary>
    /// <returns>The folder in it where everything is now.</returns>
    public string BeginAnew()
    {
        var folder = NewFolder();
        Disk.Create(ResetMarkerName).Dispose();
        Disk.FlushDirectory();
        Disk.SetAside(IdentityName, folder); // First, and durably: a log without it is nobody's, and half a log under it could pass for a whole one.
        Disk.FlushDirectory();
        SetAside(Disk, folder);
        Disk.Delete(ResetMarkerName);
        Keep(new DirectoryIdentity(Identity.Member, Guid.NewGuid(), Roster: null));
        return folder;
    }

    public void Keep(DirectoryIdentity identity)
    {
        Save(Disk, identity);
        Identity = identity;
    }

    public void Dispose() => _lock.Dispose();

    internal static string NewFolder() => $"set-aside-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss}";

    private static void SetAside(IDisk disk, string folder)
    {
        foreach (
            var name in disk.List().Where(name => name is not (StorageLock.FileName or IdentityName or ResetMarkerName))
        )
        {
            disk.SetAside(name, folder);
        }

        disk.FlushDirectory();
    }

    /// <summary>Completes an interrupted <see cref="BeginAnew"/>, or forgets one that had not moved anything.</summary>
    private static void FinishReset(IDisk disk)
    {
        var names = disk.List();
        if (!names.Contains(ResetMarkerName))
        {
            return;
        }

        if (!names.Contains(IdentityName))
        {
            SetAside(disk, NewFolder());
        }

        disk.Delete(ResetMarkerName);
        disk.FlushDirectory();
    }

    /// <summary>Returns the identity, or null for a new directory.</summary>
    /// <exception cref="MemberInvariantException">
    /// The directory is incomplete. Treating it as new would let a bootstrap issue its numbers again.
    /// </exception>
    private static DirectoryIdentity? LoadComplete(IDisk disk, string path)
    {
        var names = disk.List();
        if (names.Contains(PendingRestore.MarkerName))
        {
            throw new MemberInvariantException(PendingRestore.DescribeUnfinished(path));
        }

        var identity = Load(disk);
        if (
            identity is null
            && (WriteAheadLog.Exists(disk) || names.Any(name => name.EndsWith(".snap", StringComparison.Ordinal)))
        )
        {
            throw new MemberInvariantException(
                $"{path} contains a log or a snapshot, but the file '{IdentityName}' is missing. Put the file back. "
                    + "If it is lost, move the directory away, and then replace this member or restore a backup."
            );
        }

        return identity;
    }

    private static DirectoryIdentity? Load(IDisk disk)
    {
        if (SmallFile.TryLoad(disk, IdentityName) is not { } bytes)
        {
            return null;
        }

        return RosterCodec.TryRead(bytes)
            ?? throw new MemberInvariantException(
                $"The file '{IdentityName}' is whole, but makes no sense to this version of Ordo."
            );
    }

    internal static void Save(IDisk disk, DirectoryIdentity identity)
    {
        var writer = new ByteWriter();
        RosterCodec.Write(writer, identity);
        SmallFile.Save(disk, IdentityName, writer.Written);
    }
}
