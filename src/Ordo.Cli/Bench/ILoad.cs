using System.Diagnostics;

namespace Ordo.Cli.Bench;

/// <summary>A cluster that is put under load through one client for each of its members.</summary>
internal interface ILoad
{
    int Members { get; }

    /// <summary>Which member leads, counted from 0.</summary>
    Task<int> LeaderAsync(CancellationToken stop);

    /// <summary>Begins anew, so that the first number of the next run is 1.</summary>
    void Begin();

    /// <summary>
    /// One request to a member, counted from 0: gives the number that came of it, or the first of several.
    /// </summary>
    ValueTask<long> AskAsync(int member);

    MemberCosts Costs();
}

/// <summary>
/// What all members have spent since they started: flushes, processor time, bytes allocated. Null is not known.
/// </summary>
internal readonly record struct MemberCosts(double? Flushes, TimeSpan? Cpu, double? Bytes)
{
    public static MemberCosts operator -(MemberCosts until, MemberCosts from) =>
        new(until.Flushes - from.Flushes, until.Cpu - from.Cpu, until.Bytes - from.Bytes);

    public static TimeSpan CpuOf(IEnumerable<int> processes)
    {
        var sum = TimeSpan.Zero;
        foreach (var id in processes)
        {
            using var process = Process.GetProcessById(id);
            sum += process.TotalProcessorTime;
        }

        return sum;
    }
}
