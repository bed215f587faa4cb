using Ordo.Primitives;

namespace Ordo.Replication.Tests;

public sealed class SnapshotScheduleTests
{
    private const int Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(1, 1, Mebibyte, 16)]
    [InlineData(1, 160, Mebibyte, 160)]
    [InlineData(2, 160, Mebibyte, 150)]
    [InlineData(1, 360, Mebibyte, 256)]
    [InlineData(1, 2048, Mebibyte, 512)]
    [InlineData(1, 360, 120, 450_000)]
    [InlineData(1, 2048, 120, 2 * Mebibyte)]
    public void Snapshot_is_due_at_the_limit_of_bytes_or_of_entries(
        int member,
        long stateMebibytes,
        int entryBytes,
        int expectedEntries
    )
    {
        var schedule = new SnapshotSchedule(new MemberId(member), minBytes: 16 * Mebibyte);
        for (var snapshot = 0; snapshot < 2; snapshot++)
        {
            var entryCount = 0;
            while (!schedule.IsDue(stateMebibytes * Mebibyte))
            {
                schedule.OnApplied(entryBytes);
                entryCount++;
            }

            Assert.Equal(expectedEntries, entryCount);
            schedule.Reset();
        }
    }
}
