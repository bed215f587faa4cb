using System.Collections.Concurrent;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Resume;

/// <summary>Sends the requests of a plan. Each is idempotent, so an interrupted run can be repeated.</summary>
internal sealed class ResumeRun(IOrdoAdmin admin, ResumePlan plan)
{
    private const int ProgressInterval = 250;

    private readonly ConcurrentDictionary<string, string> _errors = new(plan.Errors);
    private int _finishedCount;
    private int _resumedCount;
    private int _raisedCount;

    public static ParallelOptions Concurrency { get; } = new() { MaxDegreeOfParallelism = 16 };

    /// <summary>The errors of the plan and the rejections of the cluster, by the name of the sequence.</summary>
    public IReadOnlyDictionary<string, string> Errors => _errors;

    public int ResumedCount => _resumedCount;

    /// <summary>How many sequences were raised although they were not suspended.</summary>
    public int RaisedCount => _raisedCount;

    public bool HasResumedNewNames { get; private set; }

    public bool HasChanged => ResumedCount > 0 || RaisedCount > 0 || HasResumedNewNames;

    public async Task ExecuteAsync()
    {
        await Parallel.ForEachAsync(plan.Named, Concurrency, (named, stop) =>
            RecordAsync(named.Sequence, ResumeAsync(named, stop))
        );
        if (plan.All is not { } all || !_errors.IsEmpty)
        {
            return;
        }

        await Parallel.ForEachAsync(plan.Omitted, Concurrency, (sequence, stop) =>
            RecordAsync(sequence, admin.ResumeOmittedSequenceAsync(sequence.Name, all.Skip, stop))
        );
        if (_errors.IsEmpty)
        {
            HasResumedNewNames = await admin.ResumeNewNamesAsync(allSequencesCreated: true);
        }
    }

    private Task<bool> ResumeAsync(NamedSequence named, CancellationToken stop) =>
        named.Counters.Count == 0
            ? admin.ResumeUnusedSequenceAsync(named.Sequence.Name, stop)
            : admin.ResumeSequenceAsync(
                named.Sequence.Name,
                [.. named.Counters.Select(counter => counter.Highest)],
                stop
            );

    private async ValueTask RecordAsync(SequenceInfo sequence, Task<bool> request)
    {
        try
        {
            var isChanged = await request;
            if (sequence.Suspended)
            {
                Interlocked.Increment(ref _resumedCount);
            }
            else if (isChanged)
            {
                Interlocked.Increment(ref _raisedCount);
            }
        }
        catch (OrdoRejectedException rejection)
        {
            _errors[sequence.Name] = rejection.Message;
            StandardError.WriteLine($"{sequence.Name}: {rejection.Message}");
        }

        var finished = Interlocked.Increment(ref _finishedCount);
        if (finished % ProgressInterval == 0)
        {
            var total = plan.Named.Count + (plan.ResumesAll ? plan.Omitted.Count : 0);
            StandardError.WriteLine($"Processed {finished:N0} of {total:N0} sequences.");
        }
    }
}
