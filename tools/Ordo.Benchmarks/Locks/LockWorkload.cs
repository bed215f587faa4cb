using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Locks;

/// <summary>Acquires and releases a lock in each request.</summary>
/// <remarks>
/// Each caller has its own handle or lease. The workload therefore presents each caller to <see cref="LoadRun"/> as a
/// separate member.
/// </remarks>
internal sealed class LockWorkload(string serviceName, AcquireLock[] callers, bool isContended) : IBenchmarkWorkload
{
    private long _acquisitionCount;
    private int _holderCount;

    public int MemberCount => callers.Length;

    /// <summary>Prepares callers that all use one lock, or that each use their own.</summary>
    /// <param name="lockName">The name of the contended lock, or the prefix of the callers' own locks.</param>
    public static async Task<LockWorkload> CreateAsync(
        ILockService service,
        string lockName,
        int callerCount,
        bool isContended
    )
    {
        var callers = Enumerable
            .Range(0, callerCount)
            .Select(caller => service.PrepareCallerAsync(caller, isContended ? lockName : $"{lockName}-{caller}"));
        return new LockWorkload(service.Name, await Task.WhenAll(callers), isContended);
    }

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => Task.FromResult(0);

    public void RestartIdNumberingForNewRun() => _acquisitionCount = 0;

    public async ValueTask<long> RequestIdsAsync(int member)
    {
        await using var held = await callers[member]();
        if (isContended)
        {
            await VerifyMutualExclusionAsync();
        }

        return Interlocked.Increment(ref _acquisitionCount);
    }

    public MemberResourceUsage GetTotalMemberResourceUsage() => default;

    private async Task VerifyMutualExclusionAsync()
    {
        if (Interlocked.Increment(ref _holderCount) > 1)
        {
            throw new CommandException($"Two callers held the same lock of {serviceName} at once.");
        }

        await Task.Yield(); // Give a second holder the chance to run.
        Interlocked.Decrement(ref _holderCount);
    }
}
