using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Plans the closing of the periods that an old cluster has trimmed, whose last numbers are unknown.</summary>
/// <param name="details">The sequence with its register, or null if it is missing.</param>
internal sealed class ClosingPlanner(
    OrdoClient client,
    PlannedSequence sequence,
    SequenceInfo? details,
    CancellationToken stop
)
{
    private NumberPeriod Kind => details?.Register?.Period ?? sequence.Definition?.Period ?? NumberPeriod.Never;

    /// <summary>Returns the last period of a deleted sequence that has to be closed, or null.</summary>
    /// <remarks>
    /// The audit log only shows how far a trim can have reached, which can be later than any used period. It also has
    /// the sequence's last number. Without series, that is all there is to know about the period of that number.
    /// </remarks>
    /// <param name="last">The counter of that last number.</param>
    public string? LimitToUnknownPeriods(string trimmed, ResumeCounter last)
    {
        var lastUnknown = last.HasSeries ? last.Period : PeriodNames.FindPrevious(Kind, last.Period);
        return string.CompareOrdinal(lastUnknown, trimmed) < 0 ? lastUnknown : trimmed;
    }

    /// <param name="isNameReused">Whether another sequence took the name afterward, and may use these periods.</param>
    public async Task PlanAsync(string trimmed, bool isNameReused, bool isLevelOne)
    {
        if (string.CompareOrdinal(trimmed, details?.Register?.PermanentlyClosedThrough) <= 0)
        {
            return;
        }

        if (isNameReused)
        {
            sequence.Errors.Add(
                $"The old cluster trimmed it through {trimmed}, purged it, and used its name again. To continue the "
                    + "later sequence, remove the deleted one from the file of voids. Its numbers can then repeat. To "
                    + "close those periods for good instead, remove only nameReused."
            );
        }
        else if (isLevelOne)
        {
            await PlanSingleClosingsAsync(trimmed).ConfigureAwait(false);
        }
        else
        {
            sequence.PermanentlyCloseThrough = trimmed;
            sequence.Warnings.Add(
                $"The periods through {trimmed} will be closed permanently. The old cluster has trimmed them, so their "
                    + "last numbers are unknown."
            );
        }
    }

    /// <summary>Plans for feature level 1, which closes one period at a time, and can reopen it.</summary>
    /// <remarks>
    /// Each closing stores a counter and an audit record, so a daily sequence cannot close all days since 2000. The
    /// year before the first known period is included, because documents can be backdated.
    /// </remarks>
    private async Task PlanSingleClosingsAsync(string trimmed)
    {
        var counters = details is null
            ? []
            : await RegisterCounters.ListAsync(client, details, stop).ConfigureAwait(false);

        // The periods that an earlier run has closed have no numbers, so a repeated run goes no further back.
        var first = counters
            .Where(counter => counter.LastNumber is not null)
            .Select(counter => counter.Name)
            .Concat(sequence.Counters.Select(counter => counter.Period))
            .Append(trimmed)
            .Min(StringComparer.Ordinal)!;
        var periods = PeriodNames.ListFromPreviousYear(Kind, first, trimmed);
        if (periods.Count == 0)
        {
            sequence.Errors.Add($"It has no period '{trimmed}'. Correct trimmedThrough in the file of voids.");
            return;
        }

        var closed = counters.Where(counter => counter.ClosedAt is not null).Select(counter => counter.Name);
        var ownTrimmed = counters.Find(counter => counter.Trimmed)?.Name;
        sequence.PeriodsToClose.AddRange(
            periods.Except(closed).Where(name => string.CompareOrdinal(name, ownTrimmed) > 0)
        );
        if (sequence.PeriodsToClose.Count > 0)
        {
            sequence.Warnings.Add(
                $"The periods {periods[0]} to {trimmed} will be closed. The old cluster has trimmed them, so their "
                    + "last numbers are unknown. Never reopen them, although feature level 1 allows it. If the old "
                    + "cluster has used an earlier period, close that too."
            );
        }
    }
}
