using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>What all callers got, and what must hold of it.</summary>
internal sealed class CallHistory(IReadOnlyList<IdCallRecord> calls)
{
    /// <summary>How many ids were given.</summary>
    public int CallCount => calls.Count;

    /// <summary>The calls that took longest.</summary>
    public TimeSpan MaxLatency => calls.Max(GetLatency);

    /// <summary>The call in the middle.</summary>
    public TimeSpan MedianLatency => calls.Select(GetLatency).Order().ElementAt(calls.Count / 2);

    /// <summary>How many calls had to ask again.</summary>
    public int RetriedCallCount => calls.Count(call => call.RetryCount > 0);

    /// <summary>Every id from 1 to the last is there, once.</summary>
    public void AssertIdsAreUniqueAndGapFree()
    {
        var expected = 1L;
        foreach (var id in calls.Select(call => call.IssuedId).Order())
        {
            Assert.True(id == expected, $"After {expected - 1} comes {id} of {CallCount}.");
            expected++;
        }
    }

    /// <summary>An id is greater than every id that somebody had before its call began.</summary>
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
                $"Id {call.IssuedId} was asked for after somebody had {maxCompletedId}."
            );
        }
    }

    /// <summary>How long after a kill the first id came to somebody who asked when the victim was gone.</summary>
    public TimeSpan GetFailoverTime(long killedAt, long exitedAt) =>
        Stopwatch.GetElapsedTime(
            killedAt,
            calls.Where(call => call.StartedAt > exitedAt).Min(call => call.CompletedAt)
        );

    private static TimeSpan GetLatency(IdCallRecord call) => Stopwatch.GetElapsedTime(call.StartedAt, call.CompletedAt);
}
