namespace Ordo.FaultInjector;

/// <summary>Sends bursts of each kind of write that a Python or TypeScript client merges.</summary>
internal sealed class MergingWorkload(WorkloadClient client, ClientDriver driver)
{
    private const int NewWritesPerBurst = 5;

    private readonly Dictionary<BurstKind, List<Write>> _acknowledgedKeyedWrites = new()
    {
        [BurstKind.KeyedIds] = [],
        [BurstKind.KeyedDocumentNumbers] = [],
    };

    public Task RunAsync() =>
        client.RepeatAsync(async () =>
        {
            var haveAllSucceeded = true;
            foreach (var kind in Enum.GetValues<BurstKind>())
            {
                haveAllSucceeded &= await RunBurstAsync(kind);
                await client.Set.PauseAsync();
            }

            return haveAllSucceeded;
        });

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
        var requestCount = (await response).RequestCount;
        if (attempts.All(attempt => attempt.Outcome == Outcome.Ok))
        {
            client.History.Add(new Burst(client.Name, kind, writes.Count, requestCount));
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
