namespace Ordo.FaultInjector;

/// <summary>Sends bursts of each kind of write that a Python or TypeScript client merges.</summary>
internal sealed class MergingWorkload(WorkloadClient client, ClientDriver driver)
{
    private const int NewWritesPerBurst = 5;
    private const int RestFactor = 8;
    private const double MaxRestSeconds = 2;

    private readonly Dictionary<BurstKind, List<Write>> _acknowledgedKeyedWrites = new()
    {
        [BurstKind.KeyedIds] = [],
        [BurstKind.KeyedDocumentNumbers] = [],
    };

    private readonly HashSet<BurstKind> _mergedKinds = [];

    /// <summary>
    /// A busy machine can run the calls of a burst one after another, and a short run has few bursts. A kind that was
    /// never merged is therefore repeated, up to this many times in total.
    /// </summary>
    private int _repetitionsLeft = 20;

    public Task RunAsync() =>
        client.RepeatAsync(async () =>
        {
            var haveAllSucceeded = true;
            foreach (var kind in Enum.GetValues<BurstKind>())
            {
                do
                {
                    var start = client.History.Now;
                    haveAllSucceeded &= await RunBurstAsync(kind);
                    await RestAsync(burstSeconds: client.History.Now - start);
                } while (!_mergedKinds.Contains(kind) && _repetitionsLeft-- > 0);
            }

            return haveAllSucceeded;
        });

    /// <summary>Slow bursts mean a busy machine, on which a restarting member needs the processor more.</summary>
    private Task RestAsync(double burstSeconds)
    {
        var seconds = client.Set.IsStopping ? 0 : Math.Min(RestFactor * burstSeconds, MaxRestSeconds);
        return Task.WhenAll(client.Set.PauseAsync(), Task.Delay(TimeSpan.FromSeconds(seconds), client.Set.Aborted));
    }

    private async Task<bool> RunBurstAsync(BurstKind kind)
    {
        var writes = Enumerable.Range(0, NewWritesPerBurst).Select(_ => CreateWrite(kind)).ToList();
        if (!_acknowledgedKeyedWrites.TryGetValue(kind, out var acknowledged))
        {
            return (await SendAsync(kind, writes))[Outcome.Ok].Count() == writes.Count;
        }

        // A replayed number between new ones reveals a reply that is split by counting, or in the wrong order.
        if (acknowledged.Count > 0)
        {
            writes.Insert(Random.Shared.Next(writes.Count + 1), Random.Shared.Pick(acknowledged));
        }

        var outcomes = await SendAsync(kind, writes);
        acknowledged.AddRange(outcomes[Outcome.Ok]);

        // A write with an unknown outcome could excuse a gap, so the client retries until it has the value.
        var unresolved = outcomes[Outcome.Unknown].ToList();
        while (unresolved.Count > 0)
        {
            await client.Set.PauseAsync();
            var resolved = (await SendAsync(kind, unresolved))[Outcome.Ok];
            unresolved = [.. unresolved.Except(resolved)];
        }

        return !outcomes.Contains(Outcome.Failed);
    }

    private Write CreateWrite(BurstKind kind) =>
        kind switch
        {
            BurstKind.PlainIds => new Write(client.Set.Ids, HasKey: false),
            BurstKind.KeyedIds => new Write(client.Set.Ids, HasKey: true),
            BurstKind.DocumentNumbers => new Write(client.Set.PickInvoices(), HasKey: false),
            BurstKind.KeyedDocumentNumbers => new Write(client.Set.PickInvoices(), HasKey: true),
            BurstKind.Messages => new Write(client.Set.Topic, HasKey: false),
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };

    /// <summary>Records an attempt for each write, which lasts as long as the whole burst.</summary>
    private async Task<ILookup<Outcome, Write>> SendAsync(BurstKind kind, List<Write> writes)
    {
        // Every attempt must have its start time before the first write can take effect.
        var allStarted = new TaskCompletionSource();
        var response = SendAfterAsync(allStarted.Task);
        var recording = Task.WhenAll(writes.Select(RecordAsync));
        allStarted.SetResult();

        var attempts = await recording;

        // A failed call may not have been sent, so only a burst without failures can show that calls were merged.
        var requestCount = (await response).RequestCount;
        var hasSucceeded = attempts.All(attempt => attempt.Outcome == Outcome.Ok);
        var burst = new Burst(client.Name, kind, writes.Count, hasSucceeded ? requestCount : 0);
        client.History.Add(burst);
        if (burst.WasMerged)
        {
            _mergedKinds.Add(kind);
        }

        return writes.Zip(attempts).ToLookup(pair => pair.Second.Outcome, pair => pair.First);

        async Task<(int RequestCount, string[] Answers)> SendAfterAsync(Task signal)
        {
            await signal;
            return await driver.WriteAsync(writes);
        }

        Task<Attempt> RecordAsync(Write write, int index) =>
            client.RecordAsync(new Attempt(client.Name, write.Counter.Name, write.Id), async () =>
                ClientDriver.ParseAnswer(write, (await response).Answers[index])
            );
    }
}
