namespace Ordo.FaultInjector;

/// <summary>Sends the requests of one workload, and records them in the history under its name.</summary>
internal sealed record WorkloadClient(string Name, WorkloadSet Set)
{
    public History History => Set.History;

    public Cluster Cluster => Set.Cluster;

    /// <summary>
    /// Repeats a step until it has returned true after the faults. A workload can therefore finish only if it works.
    /// </summary>
    public async Task RepeatAsync(Func<Task<bool>> step)
    {
        while (true)
        {
            await Set.PauseAsync();
            var isStopping = Set.IsStopping;
            if (await step() && isStopping)
            {
                return;
            }
        }
    }

    public Task<Attempt> ReadAsync(IApi api, Counter counter) =>
        RecordAsync(new Attempt(Name, counter.Name, WriteId: null), () => api.ReadAsync(counter));

    public Task<Attempt> WriteAsync(IApi api, Write write) =>
        RecordAsync(new Attempt(Name, write.Counter.Name, write.Id) { Token = write.Fence?.Token }, () =>
            api.WriteAsync(write)
        );

    public async Task<Attempt> ReadUntilSuccessAsync(IApi api, Counter counter)
    {
        while (true)
        {
            if (await ReadAsync(api, counter) is { Outcome: Outcome.Ok } read)
            {
                return read;
            }

            await Set.PauseAsync();
        }
    }

    /// <summary>Sends an attempt, and records it with its times and its outcome.</summary>
    public async Task<Attempt> RecordAsync(Attempt attempt, Func<Task<Reply>> send)
    {
        attempt = attempt with { Start = History.Now, Outcome = Outcome.Unknown };
        try
        {
            attempt = attempt with { Reply = await send().WaitAsync(Set.Aborted), Outcome = Outcome.Ok };
        }
        catch (Exception error) when (RequestErrors.Classify(error) is var (outcome, code))
        {
            attempt = attempt with { Outcome = outcome, ErrorCode = code, ErrorMessage = error.Message };
        }
        finally
        {
            attempt = attempt with { End = History.Now };
            History.Add(attempt);
        }

        return attempt;
    }
}
