using System.Collections.Concurrent;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Sends the requests of a plan. Each is idempotent, so an interrupted run can be repeated.</summary>
internal sealed class ResumeRun(OrdoClient client, ResumePlan plan, Action<string> report, CancellationToken stop)
{
    public const int MaxNumbersPerRequest = 1000;

    private const int MaxConcurrentRequests = 16;
    private const int ProgressInterval = 250;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private int _finishedCount;
    private int _resumedCount;
    private int _raisedCount;

    /// <summary>The first error of each sequence that failed in the plan or in this run.</summary>
    public ConcurrentDictionary<string, string> Errors { get; } =
        new(
            plan.Sequences.Where(sequence => sequence.Errors.Count > 0)
                .Select(sequence => KeyValuePair.Create(sequence.Name, sequence.Errors[0]))
        );

    public int ResumedCount => _resumedCount;

    /// <summary>How many sequences were raised although they were not suspended.</summary>
    public int RaisedCount => _raisedCount;

    public bool HasResumedNewNames { get; private set; }

    public bool HasChanged => ResumedCount > 0 || RaisedCount > 0 || HasResumedNewNames;

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> action, CancellationToken token) =>
        Parallel.ForEachAsync(
            items,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRequests, CancellationToken = token },
            (item, _) => new ValueTask(action(item))
        );

    public static OmittedSequence ToOmitted(long? skip) => skip is { } count ? new() { Skip = count } : new();

    public static string? DescribeMissingVoters(ClusterInfo cluster)
    {
        var missing = cluster.Members.Where(member => member is { Voter: false, Learner: false });
        var ids = string.Join(", ", missing.Select(member => member.Id));
        return ids.Length == 0 ? null : $"These members are not voters yet: {ids}.";
    }

    public async Task WaitForVotersAsync()
    {
        if (plan is not { Options.WaitForVoters: true, IsSuspended: true, HasChanges: true })
        {
            return;
        }

        var clock = client.Settings.Clock;
        var start = clock.GetTimestamp();
        string? reported = null;
        while (DescribeMissingVoters(await client.GetClusterAsync(stop).ConfigureAwait(false)) is { } missing)
        {
            if (clock.GetElapsedTime(start) >= plan.Options.VoterTimeout)
            {
                throw new OrdoUnavailableException(
                    $"{missing} Nothing was changed. Start them with empty data directories. To resume with fewer "
                        + "copies of the data, pass --no-wait, or turn off WaitForVoters in .NET."
                );
            }

            if (missing != reported)
            {
                report($"{missing} Waiting for up to {plan.Options.VoterTimeout.TotalSeconds}s in total.");
                reported = missing;
            }

            await Task.Delay(PollInterval, clock, stop).ConfigureAwait(false);
        }
    }

    public async Task ExecuteAsync()
    {
        await ForEachAsync(plan.Changes, ChangeAsync, stop).ConfigureAwait(false);
        if (plan.Options.All && Errors.IsEmpty)
        {
            var reply = await client
                .WriteInvoker.InvokeAsync(
                    static (member, request, call) => member.Sequences.ResumeNewNamesAsync(request, call),
                    new ResumeNewNamesRequest { AllSequencesCreated = true },
                    stop
                )
                .ConfigureAwait(false);
            HasResumedNewNames = reply.Changed;
        }
    }

    private async Task ChangeAsync(PlannedSequence sequence)
    {
        try
        {
            if (sequence.Definition is { } definition)
            {
                await client.GetSequence(sequence.Name).CreateAsync(definition, stop).ConfigureAwait(false);
            }

            foreach (var resume in CreateRequests(sequence))
            {
                await client
                    .WriteInvoker.InvokeAsync(
                        static (member, request, call) => member.Sequences.ResumeSequenceAsync(request, call),
                        resume,
                        stop
                    )
                    .ConfigureAwait(false);
            }

            var wasSuspended = sequence.Existing?.Suspended ?? plan.IsSuspended;
            ref var count = ref wasSuspended ? ref _resumedCount : ref _raisedCount;
            Interlocked.Increment(ref count);
        }
        catch (OrdoRejectedException rejection)
        {
            Errors[sequence.Name] = rejection.Message;
            report($"{sequence.Name}: {rejection.Message}");
        }

        var finished = Interlocked.Increment(ref _finishedCount);
        if (finished % ProgressInterval == 0)
        {
            report($"Processed {finished:N0} of {plan.Changes.Count:N0} sequences.");
        }
    }

    private IEnumerable<ResumeSequenceRequest> CreateRequests(PlannedSequence sequence)
    {
        if (sequence.IsOmitted)
        {
            yield return new() { Name = sequence.Name, Omitted = ToOmitted(plan.Options.Skip) };
        }
        else if (sequence.Counters.Count == 0)
        {
            yield return new() { Name = sequence.Name, Unused = true };
        }

        var numbers = sequence.Counters.Values.Select(counter => counter.Highest);
        var batches = numbers.Chunk(MaxNumbersPerRequest).ToList();
        foreach (var batch in batches)
        {
            var used = new UsedNumbers { Numbers = { batch }, HasMore = batch != batches[^1] };
            yield return new() { Name = sequence.Name, Used = used };
        }
    }
}
