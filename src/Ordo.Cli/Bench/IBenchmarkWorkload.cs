using System.Diagnostics;

namespace Ordo.Cli.Bench;

/// <summary>A cluster that is put under load through one client for each of its members.</summary>
internal interface IBenchmarkWorkload
{
    int MemberCount { get; }

    /// <summary>Returns the zero-based index of the leader.</summary>
    Task<int> FindLeaderIndexAsync(CancellationToken stop);

    /// <summary>Prepares a new run, whose first ID is 1.</summary>
    void RestartIdNumberingForNewRun();

    /// <summary>Sends one request to the member with this index, and returns the first ID of the response.</summary>
    ValueTask<long> RequestIdsAsync(int member);

    MemberResourceUsage GetTotalMemberResourceUsage();
}

/// <summary>
/// The total resources that the members have used since they started. Null means that a value is unknown.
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
