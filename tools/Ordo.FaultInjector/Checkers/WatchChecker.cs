namespace Ordo.FaultInjector;

/// <summary>Checks that no watch misses a change, and that a continuous watch reports each once, in order.</summary>
internal static class WatchChecker
{
    public static IEnumerable<string> Check(History history) =>
        CheckContinuousWatches(history).Concat(CheckOneTimeWatches(history));

    private static IEnumerable<string> CheckContinuousWatches(History history)
    {
        var writes = CounterHistory
            .Split(history)
            .SelectMany(counter => counter.AcknowledgedWrites)
            .ToLookup(write => write.Counter);
        foreach (var watch in history.All<WatchLog>())
        {
            foreach (var (previous, next) in watch.Positions.Prepend(watch.After).Zip(watch.Positions))
            {
                if (next <= previous)
                {
                    yield return $"{watch.Client} received position {next} of {watch.Counter} after {previous}.";
                }
            }

            var reported = watch.Positions.ToHashSet();
            foreach (var write in writes[watch.Counter])
            {
                var position = write.Reply.Position;
                if (position > watch.After && position <= watch.Through && !reported.Contains(position))
                {
                    yield return $"{watch.Client} missed {write} at position {position}.";
                }
            }
        }
    }

    private static IEnumerable<string> CheckOneTimeWatches(History history)
    {
        foreach (var watch in history.All<OneTimeWatch>())
        {
            if (watch.SecondVersion < watch.FirstVersion)
            {
                yield return $"A ZooKeeper session saw an older version than before: {watch}.";
            }
            else if (watch.SecondVersion > watch.FirstVersion && !watch.Fired)
            {
                yield return $"A ZooKeeper session saw a change before its watch event: {watch}.";
            }
        }
    }
}
