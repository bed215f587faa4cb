namespace Ordo.FaultInjector;

/// <summary>Reads and writes random counters, and repeats earlier writes with their idempotency keys.</summary>
internal static class CounterWorkload
{
    public static async Task RunAsync(WorkloadClient client, IApi api, IReadOnlyList<Func<Counter>> counters)
    {
        List<Write> acknowledged = [];
        await using (api)
        {
            await client.RepeatAsync(async () => (await SendRequestAsync()).Outcome == Outcome.Ok);
        }

        async Task<Attempt> SendRequestAsync()
        {
            var random = Random.Shared;
            var counter = random.Pick(counters)();
            if (random.OneIn(3))
            {
                return await client.ReadAsync(api, counter);
            }

            if (acknowledged.Count > 0 && random.OneIn(8))
            {
                return await client.WriteAsync(api, random.Pick(acknowledged));
            }

            // The tree has no idempotency keys. The .NET client needs none, because it uses a client session.
            var omitKey = counter is Counter.Node || (api is DotNetApi && random.OneIn(2));
            var write = new Write(counter, HasKey: !omitKey);
            var attempt = await client.WriteAsync(api, write);
            if (omitKey || attempt.Outcome == Outcome.Failed)
            {
                return attempt;
            }

            // A write with an unknown outcome could excuse a gap, so the client retries until it has the value.
            if (attempt.Outcome == Outcome.Unknown)
            {
                attempt = await client.UntilSuccessAsync(() => client.WriteAsync(api, write));
            }

            acknowledged.Add(write);
            return attempt;
        }
    }

    /// <summary>
    /// Starts several keyed writes at once through one .NET client, which merges them into one request. One of them
    /// repeats an earlier key, so the group has a replayed number between new ones.
    /// </summary>
    public static async Task RunBurstsAsync(WorkloadClient client, DotNetApi api, Func<Counter> pickCounter)
    {
        const int NewWritesPerBurst = 4;
        List<Write> earlier = [];
        await using (api)
        {
            await client.RepeatAsync(async () =>
            {
                var counter = pickCounter();
                List<Write> writes =
                [
                    .. Enumerable.Range(0, NewWritesPerBurst).Select(_ => new Write(counter, HasKey: true)),
                ];
                if (earlier.FindLast(write => write.Counter == counter) is { } repeated)
                {
                    writes.Insert(NewWritesPerBurst / 2, repeated);
                }

                var attempts = await Task.WhenAll(writes.Select(WriteUntilKnownAsync));
                earlier.AddRange(writes.Where((_, index) => attempts[index].Outcome == Outcome.Ok));
                return attempts.All(attempt => attempt.Outcome == Outcome.Ok);
            });
        }

        async Task<Attempt> WriteUntilKnownAsync(Write write) =>
            await client.WriteAsync(api, write) is { Outcome: not Outcome.Unknown } attempt
                ? attempt
                : await client.UntilSuccessAsync(() => client.WriteAsync(api, write));
    }
}
