using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>
/// Tests data directories. A member that has started before must not start without its log, because it would forget its
/// votes and acknowledgments.
/// </summary>
public sealed class MemberDirectoryTests
{
    private static readonly MemberId LocalMemberId = new(1);

    [Fact]
    public void Missing_log_prevents_the_member_from_starting()
    {
        var disk = new MemoryDisk();
        using (var directory = DataDirectories.Open(disk, "data", LocalMemberId))
        {
            directory.UpdateIdentity(
                DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), [LocalMemberId], () =>
                    directory.Identity.DirectoryId
                )[0]
            );
            directory.OpenStorage(TestStorage.SmallLog).Dispose();
            directory.OpenStorage(TestStorage.SmallLog).Dispose();
            directory.UpdateIdentity(directory.Identity with { HasEverStarted = true });
        }

        foreach (var name in disk.ListFiles().Where(name => name.StartsWith("wal-", StringComparison.Ordinal)))
        {
            disk.DeleteFile(name);
        }

        using var reopened = DataDirectories.Open(disk, "data", LocalMemberId);
        var exception = Assert.Throws<MemberInvariantException>(() => reopened.OpenStorage(TestStorage.SmallLog));
        Assert.Contains("its log is missing", exception.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(disk.ListFiles(), name => name.StartsWith("wal-", StringComparison.Ordinal));
    }

    [Fact]
    public void Directory_reset_is_atomic_under_power_loss()
    {
        for (var operations = 0; operations < 40; operations++)
        {
            var disk = new MemoryDisk();
            Guid oldDirectoryId;
            using (var directory = DataDirectories.Open(disk, "data", LocalMemberId))
            {
                oldDirectoryId = directory.Identity.DirectoryId;
                directory.UpdateIdentity(
                    DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), [LocalMemberId], () => oldDirectoryId)[0]
                );
                directory.OpenStorage(TestStorage.SmallLog).Dispose();
                directory.UpdateIdentity(directory.Identity with { HasEverStarted = true });
                disk.InjectFailureUntilRestart(operations);
                _ = Record.Exception(directory.Quarantine);
            }

            disk.SimulatePowerLoss(new SeededRandom((ulong)operations));
            using var reopened = DataDirectories.Open(disk, "data", LocalMemberId);
            if (reopened.Identity.DirectoryId == oldDirectoryId)
            {
                // The disk failed before Quarantine took effect. The member can run it again.
                Assert.InRange(operations, 0, 4);
                reopened.OpenStorage(TestStorage.SmallLog).Dispose();
                continue;
            }

            Assert.Null(reopened.Identity.Configuration);
            // Check that the old log is gone. Assign a new cluster ID, so that OpenStorage fails if it finds any part
            // of the old log.
            reopened.UpdateIdentity(
                DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), [LocalMemberId], () =>
                    reopened.Identity.DirectoryId
                )[0]
            );
            Assert.Equal(1UL, reopened.OpenStorage(TestStorage.SmallLog).RecoveredState.IncarnationRecord.RecordNumber);
        }
    }

    [Fact]
    public void Directory_belongs_to_one_member_and_is_locked_while_open()
    {
        var disk = new MemoryDisk();
        using (DataDirectories.Open(disk, "data", LocalMemberId))
        {
            Assert.Throws<DirectoryLockedException>(() => DataDirectories.Open(disk, "data", LocalMemberId));
        }

        Assert.Contains(
            "--member 1",
            Assert.Throws<MemberInvariantException>(() => DataDirectories.Open(disk, "data", new MemberId(2))).Message,
            StringComparison.Ordinal
        );
        DataDirectories.Open(disk, "data", LocalMemberId).Dispose();
    }
}
