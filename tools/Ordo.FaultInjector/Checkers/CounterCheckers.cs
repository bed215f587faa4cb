namespace Ordo.FaultInjector;

/// <summary>Checks that every counter is linearizable (Herlihy and Wing, 1990).</summary>
/// <remarks>
/// In general, this needs a search for a valid order of the requests. Here every reply reveals its place in that order:
/// the write that returned 1 comes first, then the reads that returned 1, then the write that returned 2, and so on. A
/// history is therefore linearizable if each value has exactly one write, and this order agrees with real time.
/// </remarks>
internal static class CounterCheckers
{
    /// <summary>No request may be ordered after a request that started when the first had already ended.</summary>
    public static IEnumerable<string> CheckRealTimeOrder(History history)
    {
        foreach (var counter in CounterHistory.Split(history))
        {
            var ordered = counter
                .Succeeded.OrderBy(request => request.Reply.Value)
                .ThenBy(request => request.WriteId is null)
                .ThenBy(request => request.Start);
            Attempt? lastToStart = null;
            foreach (var request in ordered)
            {
                if (request.End < lastToStart?.Start)
                {
                    yield return $"{lastToStart} is ordered before {request}, but started after it had ended.";
                }

                if (lastToStart is null || request.Start > lastToStart.Start)
                {
                    lastToStart = request;
                }
            }
        }
    }

    /// <summary>Two writes never produce the same value, and none repeats the initial value 0.</summary>
    public static IEnumerable<string> CheckNoDuplicate(History history) =>
        from counter in CounterHistory.Split(history)
        from writes in counter.AcknowledgedWrites.GroupBy(write => write.Reply.Value)
        where writes.Count() > 1 || writes.Key < 1
        select $"The value {writes.Key} is not new: {string.Join(" and ", writes.Take(2))}.";

    /// <summary>
    /// Each value that no client received must belong to a different write with an unknown outcome. That write must
    /// have started before any client saw this value or a higher one.
    /// </summary>
    public static IEnumerable<string> CheckNoGap(History history)
    {
        foreach (var counter in CounterHistory.Split(history))
        {
            if (FindFirstGap(counter) is { } gap)
            {
                yield return gap;
            }
        }
    }

    /// <summary>All acknowledged attempts of one write return the same value.</summary>
    public static IEnumerable<string> CheckRetriesAgree(History history) =>
        from attempt in history.All<Attempt>()
        where attempt is { Outcome: Outcome.Ok, WriteId: not null }
        group attempt by attempt.WriteId into attempts
        let results = attempts.DistinctBy(attempt => attempt.Reply.Value).ToList()
        where results.Count > 1
        select $"A retry took effect again: {results[0]} and {results[1]}.";

    private static string? FindFirstGap(CounterHistory counter)
    {
        var received = counter.AcknowledgedWrites.Select(write => write.Reply.Value).ToHashSet();

        // Lower values are seen earlier, so it is best to assign the unknown writes in the order of their starts.
        var unknownStarts = new Queue<double>(counter.UnknownWrites.Select(write => write.Start).Order());
        long value = 1;
        foreach (var request in counter.Succeeded.OrderBy(request => request.End))
        {
            for (; value <= request.Reply.Value; value++)
            {
                if (received.Contains(value))
                {
                    continue;
                }

                if (!unknownStarts.TryDequeue(out var start) || start > request.End)
                {
                    return $"No write can have produced the value {value} in time for {request}.";
                }
            }
        }

        return null;
    }
}
