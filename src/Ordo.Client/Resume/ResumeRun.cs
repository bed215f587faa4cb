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
    private int _deletedCount;
    private int _voidedCount;

    /// <summary>The first error of each sequence that failed in the plan or in this run.</summary>
    public ConcurrentDictionary<string, string> Errors { get; } =
        new(
            plan.Sequences.Where(sequence => sequence.Errors.Count > 0)
                .Select(sequence => KeyValuePair.Create(sequence.Name, sequence.Errors[0]))
        );

    /// <summary>Those of <see cref="Errors"/> that the plan did not predict.</summary>
    public IEnumerable<(string Name, string Message)> Rejections =>
        plan
            .Changes.Where(change => Errors.ContainsKey(change.Name))
            .Select(change => (change.Name, Errors[change.Name]));

    public int ResumedCount => _resumedCount;

    /// <summary>How many sequences were raised although they were not suspended.</summary>
    public int RaisedCount => _raisedCount;

    /// <summary>For how many deleted sequences the last ID was recorded.</summary>
    public int DeletedCount => _deletedCount;

    public int VoidedCount => _voidedCount;

    public bool HasResumedNewNames { get; private set; }

    public bool HasChanged => ResumedCount + RaisedCount + DeletedCount + VoidedCount > 0 || HasResumedNewNames;

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> action, CancellationToken token) =>
        Parallel.ForEachAsync(
            items,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRequests, CancellationToken = token },
            (item, _) => new ValueTask(action(item))
        );

    public static IEnumerable<string> GetExportIds(ResumeOptions options) =>
        options.Voids.SelectMany(export => export.Ids);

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
                    new ResumeNewNamesRequest
                    {
                        AllSequencesCreated = true,
                        ExportIds = { GetExportIds(plan.Options) },
                    },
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

            // The suspension ends last, so that an interrupted run leaves no void that could be issued or replayed.
            var (raises, last) = CreateRequests(sequence);
            foreach (var raise in raises)
            {
                await SendAsync(raise).ConfigureAwait(false);
            }

            // From then on, a void that the counters of these periods have not reached counts as trimmed.
            if (sequence.PermanentlyCloseThrough is { } trimmed)
            {
                await ClosePermanentlyAsync(sequence.Name, trimmed).ConfigureAwait(false);
            }

            foreach (var period in sequence.PeriodsToClose)
            {
                await client.GetSequence(sequence.Name).ClosePeriodAsync(period, stop).ConfigureAwait(false);
            }

            var wasSuspended = sequence.Existing?.Suspended ?? plan.IsSuspended;
            foreach (var exported in sequence.Voids)
            {
                await VoidAsync(client.GetSequence(sequence.Name), exported, wasSuspended).ConfigureAwait(false);
            }

            if (last is not null)
            {
                await SendAsync(last).ConfigureAwait(false);
            }

            Count(sequence, wasSuspended);
        }
        catch (OrdoRejectedException rejection)
        {
            Errors[sequence.Name] = rejection.Message;
        }

        var finished = Interlocked.Increment(ref _finishedCount);
        if (finished % ProgressInterval == 0)
        {
            report($"Processed {finished:N0} of {plan.Changes.Count:N0} sequences.");
        }
    }

    private void Count(PlannedSequence sequence, bool wasSuspended)
    {
        if (sequence.IsDeleted)
        {
            Interlocked.Increment(ref _deletedCount);
        }
        else if (wasSuspended)
        {
            Interlocked.Increment(ref _resumedCount);
        }
        else if (sequence.IsRaised || sequence.IsMissing || sequence.ClosesPeriods)
        {
            Interlocked.Increment(ref _raisedCount);
        }
    }

    /// <summary>Returns the requests that only raise counters, and the one that ends the suspension, if any.</summary>
    private (List<ResumeSequenceRequest> Raises, ResumeSequenceRequest? Last) CreateRequests(PlannedSequence sequence)
    {
        var numbers = sequence.Counters.Select(counter => counter.Highest);
        var raises = numbers.Chunk(MaxNumbersPerRequest).Select(batch => ToRequest(batch, hasMore: true)).ToList();
        if (sequence is { IsDeleted: true, ConfirmsLastId: false })
        {
            return (raises, null);
        }

        if (sequence.IsOmitted)
        {
            return (raises, new() { Name = sequence.Name, Omitted = sequence.ToOmitted(plan.Options.Skip) });
        }

        if (raises.Count == 0)
        {
            return (raises, new() { Name = sequence.Name, Unused = true });
        }

        // A number can be voided only once its counter has reached it. The same holds for closing a future period.
        var last = ToRequest(raises[^1].Used.Numbers, hasMore: false);
        return (sequence.Voids.Count > 0 || sequence.ClosesPeriods ? raises : raises[..^1], last);

        ResumeSequenceRequest ToRequest(IEnumerable<string> batch, bool hasMore) =>
            new()
            {
                Name = sequence.Name,
                Used = new UsedNumbers { Numbers = { batch }, HasMore = hasMore },
            };
    }

    private async Task ClosePermanentlyAsync(string name, string throughPeriod) =>
        await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Registers.ClosePeriodsAsync(request, call),
                new ClosePeriodsRequest
                {
                    Name = name,
                    ThroughPeriod = throughPeriod,
                    Permanent = true,
                },
                stop
            )
            .ConfigureAwait(false);

    private async Task SendAsync(ResumeSequenceRequest resume)
    {
        resume.ExportIds.AddRange(GetExportIds(plan.Options));
        await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Sequences.ResumeSequenceAsync(request, call),
                resume,
                stop
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Looks the number up again, because a sequence that is not suspended may have issued it by now.
    /// </summary>
    private async Task VoidAsync(ISequence sequence, ExportedVoid exported, bool isSuspended)
    {
        var lookup = await VoidLookup.RunAsync(sequence, exported, isSuspended, stop).ConfigureAwait(false);
        if (lookup.State == VoidState.Needed)
        {
            await sequence.VoidNumberAsync(exported.Number, exported.Reason, stop).ConfigureAwait(false);
            Interlocked.Increment(ref _voidedCount);
        }
        else if (lookup.State == VoidState.NotInRegister)
        {
            throw new OrdoRejectedException(
                OrdoErrorCode.NotFound,
                $"{exported.Number} cannot be voided again, because the register has no such number. Correct it in the "
                    + "file of voids. Remove it from that file only if its ID was issued with another text."
            );
        }
        else if (lookup.State == VoidState.Reissued)
        {
            report($"{sequence.Name}: {VoidLookup.DescribeReissued(exported)}");
        }
    }
}
