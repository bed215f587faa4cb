using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>A directory over which a member has started must have its log (PROMISES 9).</summary>
public sealed class MemberDirectoryTests
{
    private static readonly MemberId Self = new(1);

    [Fact]
    public void A_log_that_is_gone_keeps_the_member_from_starting()
    {
        var disk = new MemoryDisk();
        using (var directory = MemberDirectory.Open(disk, "data", Self))
        {
            directory.Keep(Formation.FormAtOnce(Guid.NewGuid(), [Self], () => directory.Identity.Mark)[0]);
            directory.OpenStorage(new WalOptions()).Dispose();
            directory.OpenStorage(new WalOptions()).Dispose();
            directory.Keep(directory.Identity with { Started = true });
        }

        foreach (var name in disk.List().Where(name => name.StartsWith("wal-", StringComparison.Ordinal)))
        {
            disk.Delete(name);
        }

        using var again = MemberDirectory.Open(disk, "data", Self);
        var gone = Assert.Throws<MemberInvariantException>(() => again.OpenStorage(new WalOptions()));
        Assert.Contains("its log is gone", gone.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(disk.List(), name => name.StartsWith("wal-", StringComparison.Ordinal));
    }

    [Fact]
    public void A_directory_that_begins_anew_has_nothing_of_before_also_when_that_was_cut_short()
    {
        for (var operations = 0; operations < 40; operations++)
        {
            var disk = new MemoryDisk();
            Guid before;
            using (var directory = MemberDirectory.Open(disk, "data", Self))
            {
                before = directory.Identity.Mark;
                directory.Keep(Formation.FormAtOnce(Guid.NewGuid(), [Self], () => before)[0]);
                directory.OpenStorage(new WalOptions()).Dispose();
                directory.Keep(directory.Identity with { Started = true });
                disk.FailAllAfter(operations);
                _ = Record.Exception(directory.BeginAnew);
            }

            disk.Crash(new SeededRandom((ulong)operations));
            using var again = MemberDirectory.Open(disk, "data", Self);
            if (again.Identity.Mark == before)
            {
                Assert.InRange(operations, 0, 4); // Nothing has happened: the member asks again.
                again.OpenStorage(new WalOptions()).Dispose();
                continue;
            }

            Assert.Null(again.Identity.Roster);
            again.Keep(Formation.FormAtOnce(Guid.NewGuid(), [Self], () => again.Identity.Mark)[0]); // Another cluster would refuse a log of before.
            Assert.Equal(1UL, again.OpenStorage(new WalOptions()).Recovered.Start.Record);
        }
    }

    [Fact]
    public void A_directory_is_one_members_and_locked_while_it_is_open()
    {
        var disk = new MemoryDisk();
        using (MemberDirectory.Open(disk, "data", Self))
        {
            Assert.Throws<DirectoryLockedException>(() => MemberDirectory.Open(disk, "data", Self));
        }

        Assert.Contains(
            "--member 1",
            Assert.Throws<MemberInvariantException>(() => MemberDirectory.Open(disk, "data", new MemberId(2))).Message,
            StringComparison.Ordinal
        );
        MemberDirectory.Open(disk, "data", Self).Dispose();
    }
}
