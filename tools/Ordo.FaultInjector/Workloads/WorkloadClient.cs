namespace Ordo.FaultInjector;

/// <summary>Sends the requests of one workload, and records them in the history under its name.</summary>
internal sealed record WorkloadClient(string Name, WorkloadSet Set)
{
    public History History => Set.History;

    public Cluster Cluster => Set.Cluster;

    /// <summary>The time at which the workload last completed a request or a step successfully.</summary>
    public double LastSuccessTime { get; private set; }

    /// <summary>Repeats a step until one that began after the last fault returns true, which means success.</summary>
    public async Task RepeatAsync(Func<Task<bool>> step)
    {
        while (true)
        {
            await Set.PauseAsync();
            var isStopping = Set.IsStopping;
            if (!await step())
            {
                continue;
            }

            LastSuccessTime = History.Now;
            if (isStopping)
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

    public async Task<Attempt> UntilSuccessAsync(Func<Task<Attempt>> send)
    {
        while (true)
        {
            if (await send() is { Outcome: Outcome.Ok } attempt)
            {
                return attempt;
            }

            await Set.PauseAsync();
        }
    }

    /// <summary>Runs a step, and returns false if a fault interrupts it. Any other error fails the workload.</summary>
    public async Task<bool> TryAsync(Func<Task<bool>> step, params string[] otherExpectedCodes)
    {
        try
        {
            return await step();
        }
        catch (Exception error)
            when (RequestErrors.Classify(error) is var (_, code)
                && (ServiceCheckers.IsExpected(code) || otherExpectedCodes.Contains(code))
            )
        {
            return false;
        }
    }

    /// <summary>Sends an attempt, and records it with its times and its outcome.</summary>
    public async Task<Attempt> RecordAsync(Attempt attempt, Func<Task<Reply>> send)
    {
        attempt = attempt with { Start = History.Now, Outcome = Outcome.Unknown };
        try
        {
            attempt = attempt with { Reply = await send().WaitAsync(Set.Aborted), Outcome = Outcome.Ok };
            LastSuccessTime = History.Now;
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
