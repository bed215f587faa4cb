using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// The effect of an <see cref="ArchiveNumbersCommand"/>. It can be computed over several steps, because the register
/// does not change before <see cref="Commit"/>.
/// </summary>
/// <param name="periodStart">The first day of the period to archive, or null for all periods.</param>
/// <param name="exportPosition">The log position of the export. Numbers that were issued later stay.</param>
internal sealed class ArchiveDraft(
    Register register,
    DateOnly? periodStart,
    ulong exportPosition,
    IncrementalStateHash contentHash
)
{
    private readonly List<Remainder> _remainders = [];
    private readonly Dictionary<ulong, RecordSummary> _removedByOwner = [];
    private IEnumerator<RecordSummary>? _removals;
    private ulong _addedHashSum;

    /// <summary>Whether one of the exported numbers was voided after the export.</summary>
    public bool IsExportOutdated { get; private set; }

    public long ArchivedCount { get; private set; }

    /// <summary>Continues until the work meter reaches a limit. Returns true once the draft is complete.</summary>
    public bool TryComplete(long workLimit)
    {
        _removals ??= DraftPeriods().GetEnumerator();
        while (!IsExportOutdated && _removals.MoveNext())
        {
            var removed = _removals.Current;
            _removedByOwner[removed.OwnerUserId] = removed.Plus(_removedByOwner.GetValueOrDefault(removed.OwnerUserId));
            contentHash.Work.CountRecords(1);
            if (contentHash.Work.Total >= workLimit)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Removes the numbers. The draft must be complete, and the export must not be outdated.</summary>
    public void Commit(QuotaTable quotas)
    {
        foreach (var (period, firstRetainedId, issuedNumbers, voidedNumbers) in _remainders)
        {
            period.Row = period.Row with { FirstRetainedId = firstRetainedId };
            period.IssuedNumbers = issuedNumbers;
            period.Ranges.RemoveAll(range => range.LastId < firstRetainedId);
            period.Ranges.TrimExcess();
            period.VoidedNumbers = voidedNumbers;
        }

        contentHash.Add(_addedHashSum);
        foreach (var removed in _removedByOwner.Values)
        {
            contentHash.Remove(removed.HashSum);
            quotas.SubtractUsage(QuotaResource.Registers, removed.OwnerUserId, removed.Usage);
        }
    }

    /// <summary>Yields the summaries of the records to remove. The draft can pause after each of them.</summary>
    private IEnumerable<RecordSummary> DraftPeriods() =>
        register
            .Periods.Where(period => periodStart is null || period.Row.PeriodStartDate == periodStart)
            .SelectMany(DraftPeriod);

    private IEnumerable<RecordSummary> DraftPeriod(Period period)
    {
        var log = period.IssuedNumbers;
        var count = log.CountFirstWhile(index =>
            IssuedNumberRow.Read(log[log.FirstOffset + index].Span).IssuedAtLogPosition <= exportPosition
        );

        // Replace the row even if it stays the same, so that the draft can pause after every period.
        var nextRow = period.Row with { FirstRetainedId = period.GetIdAt(log.FirstOffset + count) };
        _addedHashSum += contentHash.ComputeRecordHash(nextRow);
        yield return new RecordSummary(period.Row.OwnerUserId, contentHash.ComputeRecordHash(period.Row), default);
        if (count == 0)
        {
            yield break;
        }

        var work = contentHash.Work;
        foreach (var summary in log.SummarizeFirst(count, Register.SummarizeIssuedNumber, period.HashSeed, work))
        {
            yield return summary;
        }

        var voidCount = 0;
        foreach (var voidRow in period.VoidedNumbers.TakeWhile(row => row.NumberId < nextRow.FirstRetainedId))
        {
            voidCount++;
            IsExportOutdated |= voidRow.VoidedAtLogPosition > exportPosition;
            yield return new RecordSummary(
                voidRow.OwnerUserId,
                contentHash.ComputeRecordHash(voidRow),
                Register.GetMemoryFootprint(voidRow)
            );
        }

        var remainingVoids = period.VoidedNumbers[voidCount..];
        work.CountScan(remainingVoids.Count + log.Count - count); // The remaining numbers may be copied too.
        _remainders.Add(new Remainder(period, nextRow.FirstRetainedId, log.WithoutFirst(count), remainingVoids));
        ArchivedCount += nextRow.FirstRetainedId - period.Row.FirstRetainedId;
    }

    /// <summary>What a period keeps.</summary>
    private readonly record struct Remainder(
        Period Period,
        long FirstRetainedId,
        RecordLog IssuedNumbers,
        List<VoidedNumberRow> VoidedNumbers
    );
}
