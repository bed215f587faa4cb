using Ordo.Primitives;

namespace Ordo.Replication.Tests;

public sealed class SnapshotScheduleTests
{
    private const int Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(1, 1, Mebibyte, 0, 20)]
    [InlineData(1, 160, Mebibyte, 0, 160)]
    [InlineData(2, 160, Mebibyte, 0, 150)]
    [InlineData(1, 360, Mebibyte, 0, 256)]
    [InlineData(1, 2048, Mebibyte, 0, 512)]
    [InlineData(1, 360, 120, 2000, 500_000)]
    [InlineData(1, 360, 6000, 498_000, 4000)]
    [InlineData(1, 360, 60, 22_000, 83_887)]
    [InlineData(1, 2000, 120, 2000, 2 * Mebibyte)]
    public void Snapshot_is_due_at_the_limit_of_bytes_or_of_work(
        int member,
        long stateMebibytes,
        int entryBytes,
        int entryWork,
        int expectedEntries
    )
    {
        var schedule = new SnapshotSchedule(new MemberId(member), minBytes: 16 * Mebibyte);
        for (var snapshot = 0; snapshot < 2; snapshot++)
        {
            var entryCount = 0;
            while (!schedule.IsDue(stateMebibytes * Mebibyte))
            {
                schedule.OnApplied(entryBytes, now: default);
                schedule.CountWork(entryWork);
                entryCount++;
            }

            Assert.Equal(expectedEntries, entryCount);
            schedule.Reset();
        }
    }

    [Theory]
    [InlineData(1, 0, 0, true)]
    [InlineData(100, 0, 0, false)]
    [InlineData(100, 34, 0, false)]
    [InlineData(100, 35, 0, true)]
    [InlineData(100, 0, 84, false)]
    [InlineData(100, 0, 85, true)]
    public void Turn_is_used_if_a_limit_would_be_reached_before_the_next_one(
        long stateMebibytes,
        long tailMebibytes,
        int logMebibytes,
        bool isUsed
    )
    {
        var schedule = new SnapshotSchedule(new MemberId(1), minBytes: 16 * Mebibyte);
        MemberEntry[] members = [new(new MemberId(1), Guid.Empty)];
        schedule.OnApplied(logMebibytes * Mebibyte, now: default);

        schedule.OnVolumeIncreased((0, 16 * Mebibyte), members, tailMebibytes * Mebibyte, stateMebibytes * Mebibyte);

        Assert.Equal(isUsed, schedule.IsDue(stateMebibytes * Mebibyte));
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(600, 600)]
    public void Snapshot_is_overdue_only_while_an_old_entry_is_unsaved(long stateMebibytes, int seconds)
    {
        var schedule = new SnapshotSchedule(new MemberId(1), minBytes: 16 * Mebibyte);
        schedule.OnApplied(entryBytes: 1, At(0));
        schedule.OnApplied(entryBytes: 1, At(5));
        Assert.False(IsOverdueAt(seconds - 1));
        Assert.True(IsOverdueAt(seconds));

        schedule.Reset();
        Assert.False(IsOverdueAt(10_000));

        bool IsOverdueAt(int second) => schedule.IsOverdue(stateMebibytes * Mebibyte, At(second));

        static Instant At(int second) => default(Instant) + TimeSpan.FromSeconds(second);
    }
}
