namespace Ordo.FaultInjector;

/// <summary>Checks the lock that all lock clients compete for, and the locks of scheduled jobs.</summary>
internal static class LockCheckers
{
    /// <summary>Each hold begins after the previous one has ended, and has a higher fencing token.</summary>
    public static IEnumerable<string> CheckMutualExclusion(History history)
    {
        var holds = history.All<LockHold>().OrderBy(hold => hold.Start).ToList();
        foreach (var (previous, next) in holds.Zip(holds.Skip(1)))
        {
            if (next.Start < previous.End)
            {
                yield return $"Two clients held the lock at once: {previous} and {next}.";
            }
            else if (next.Token <= previous.Token)
            {
                yield return $"The fencing token did not increase from {previous} to {next}.";
            }
        }
    }

    /// <summary>No occurrence of a job runs twice, however long a fault has delayed the requests.</summary>
    public static IEnumerable<string> CheckJobsRunOnce(History history) =>
        from runs in history.All<JobRun>().OrderBy(run => run.FiredAt).GroupBy(run => run.Lock)
        from pair in runs.Zip(runs.Skip(1))
        where pair.Second.FiredAt - pair.First.FiredAt <= JobRun.MaxSkewSeconds
        select $"A job ran twice: {pair.First} and {pair.Second}.";

    /// <summary>No write is applied after a higher token has been granted or used.</summary>
    public static IEnumerable<string> CheckFencing(History history)
    {
        var holds = history.All<LockHold>().OrderBy(hold => hold.Token).ToList();
        var logs = history.All<ConsumerLog>().ToLookup(log => log.Counter);
        var tokens = holds.ConvertAll(hold => hold.Token);
        foreach (var counter in CounterHistory.Split(history))
        {
            // Consumers reveal where the writes without a reply took effect.
            var delivered =
                from log in logs[counter.Name]
                from delivery in log.Deliveries
                join write in counter.UnknownWrites on delivery.WriteId equals write.WriteId
                select write with
                {
                    Reply = new Reply(delivery.Offset),
                };
            long highestToken = 0;
            foreach (var write in counter.AcknowledgedWrites.Concat(delivered).OrderBy(write => write.Reply.Value))
            {
                if (write.Token is not { } token)
                {
                    continue;
                }

                var index = tokens.BinarySearch(token + 1);
                var nextHold = holds.ElementAtOrDefault(index < 0 ? ~index : index);
                if (token < highestToken)
                {
                    yield return $"{write} has the token {token}, but follows a write with the token {highestToken}.";
                }
                else if (nextHold?.Start < write.Start)
                {
                    yield return $"{write} has the token {token}, but was sent after {nextHold} began.";
                }

                highestToken = Math.Max(highestToken, token);
            }
        }
    }
}
