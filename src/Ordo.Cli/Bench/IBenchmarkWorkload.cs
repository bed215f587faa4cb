using System.Diagnostics;

namespace Ordo.Cli.Bench;

/// <summary>A cluster that is put under load through one client for each of its members.</summary>
internal interface IBenchmarkWorkload
{
    int MemberCount { get; }

    /// <summary>Which member leads, counted from 0.</summary>
    Task<int> FindLeaderIndexAsync(CancellationToken stop);

    /// <summary>Begins anew, so that the first number of the next run is 1.</summary>
    void RestartIdNumberingForNewRun();

    /// <summary>
    /// One request to a member, counted from 0: gives the number that came of it, or the first of several.
    /// </summary>
    ValueTask<long> RequestIdsAsync(int member);

    MemberResourceUsage GetTotalMemberResourceUsage();
}

/// <summary>
/// What all members have spent since they started: flushes, processor time, bytes allocated. Null is not known.
/// </summary>
internal readonly record struct MemberResourceUsage(double? DiskFlushCount, TimeSpan? CpuTime, double? AllocatedBytes)
{
    public static MemberResourceUsage operator -(MemberResourceUsage end, MemberResourceUsage start) =>
        new(
            end.DiskFlushCount - start.DiskFlushCount,
            end.CpuTime - start.CpuTime,
            end.AllocatedBytes - start.AllocatedBytes
        );

    public static TimeSpan SumProcessCpuTime(IEnumerable<int> processIds)
    {
        var sum = TimeSpan.Zero;
        foreach (var id in processIds)
        {
            using var process = Process.GetProcessById(id);
            sum += process.TotalProcessorTime;
        }

        return sum;
    }
}
