using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>The completed calls of all callers, with checks of their invariants.</summary>
internal sealed class CallHistory(IReadOnlyList<IdCallRecord> calls)
{
    /// <summary>The number of calls. Each call received one ID.</summary>
    public int CallCount => calls.Count;

    public TimeSpan MaxLatency => calls.Max(GetLatency);

    public TimeSpan MedianLatency => calls.Select(GetLatency).Order().ElementAt(calls.Count / 2);

    public int RetriedCallCount => calls.Count(call => call.RetryCount > 0);

    /// <summary>Asserts that every ID from 1 to the highest was issued exactly once.</summary>
    public void AssertIdsAreUniqueAndGapFree()
    {
        var expected = 1L;
        foreach (var id in calls.Select(call => call.IssuedId).Order())
        {
            Assert.True(id == expected, $"Expected ID {expected}, but found {id} among {CallCount} IDs.");
            expected++;
        }
    }

    /// <summary>Asserts that each ID is greater than all IDs that were returned before its call started.</summary>
    public void AssertIdsFollowRealTimeOrder()
    {
        var byCompletion = calls.OrderBy(call => call.CompletedAt).ToList();
        var maxCompletedId = 0L;
        var completed = 0;
        foreach (var call in calls.OrderBy(call => call.StartedAt))
        {
            for (; completed < byCompletion.Count && byCompletion[completed].CompletedAt < call.StartedAt; completed++)
            {
                maxCompletedId = Math.Max(maxCompletedId, byCompletion[completed].IssuedId);
            }

            Assert.True(
                call.IssuedId > maxCompletedId,
                $"ID {call.IssuedId} was issued to a call that started after ID {maxCompletedId} was returned."
            );
        }
    }

    /// <summary>
    /// Returns the time from killing the leader to the next completed call. Ignores calls that started before the
    /// leader's process exited, because the old leader may have served them.
    /// </summary>
    public TimeSpan GetFailoverTime(long killedAt, long exitedAt) =>
        Stopwatch.GetElapsedTime(
            killedAt,
            calls.Where(call => call.StartedAt > exitedAt).Min(call => call.CompletedAt)
        );

    private static TimeSpan GetLatency(IdCallRecord call) => Stopwatch.GetElapsedTime(call.StartedAt, call.CompletedAt);
}
