using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Describes the administrative commands of sequences. See <see cref="StateModule.DescribeChange"/>.</summary>
internal static class SequenceAudit
{
    private const int MaxListedNumbers = 10;

    public static AuditRecord? Describe(Command command, SequenceTable table) =>
        command switch
        {
            CreateSequenceCommand create => AuditRecord.Create(
                "sequence.create",
                create.Name,
                ("start", create.StartId),
                ("step", create.Step),
                ("keyRetentionMs", create.IdempotencyKeyRetentionMs)
            ),

            // The keys of document numbers never expire. For them, the retention only delays the trimming of a period.
            SetKeyRetentionCommand update => AuditRecord.Create(
                "sequence.update",
                update.Name,
                (
                    table.Find(update.Name)?.Numbering is null ? "keyRetentionMs" : "trimDelayMs",
                    update.IdempotencyKeyRetentionMs
                )
            ),
            ExpireSequenceKeysCommand expire => AuditRecord.Create("sequence.expire-keys", expire.Name),
            DeleteSequenceCommand delete => AuditRecord.Create(
                delete.Purge ? "sequence.purge" : "sequence.delete",
                delete.Name,
                ("last", FindLastNumber(delete.Name, table))
            ),
            AdvanceSequenceCommand advance => DescribeAdvance(advance, table),
            ResumeSequenceCommand resume => DescribeResume(resume, table),
            ResumeNewNamesCommand => AuditRecord.Create("cluster.resume", ""),
            SetAutoCreateCommand update => AuditRecord.Create("cluster.update", "", ("autoCreate", update.IsEnabled)),
            _ => null,
        };

    private static AuditRecord DescribeAdvance(AdvanceSequenceCommand advance, SequenceTable table)
    {
        var preview = table.PreviewAdvance(advance.Name, advance.AfterNumber).Payload as AdvancedSequence;
        return AuditRecord.Create(
            "sequence.advance",
            advance.Name,
            ("from", preview?.PreviousNextNumber),
            ("through", advance.AfterNumber),
            ("skipped", preview?.SkippedCount),
            ("reason", advance.Reason),
            ("closedPeriod", table.Find(advance.Name)?.Numbering?.FindClosedPeriodsToRaise([advance.AfterNumber]))
        );
    }

    private static AuditRecord DescribeResume(ResumeSequenceCommand resume, SequenceTable table)
    {
        var numbers = (resume.Evidence as ResumeEvidence.UsedNumbers)?.Numbers ?? [];
        return AuditRecord.Create(
            "sequence.resume",
            resume.Name,
            ("suspended", table.TryGet(resume.Name, out var sequence) && sequence.IsSuspended),
            ("deleted", table.Find(resume.Name) is null ? true : null),
            ("last", FindLastNumber(resume.Name, table)),
            DescribeEvidence(resume.Evidence, isRegister: table.Find(resume.Name)?.Numbering is not null),
            ("closedPeriod", table.Find(resume.Name)?.Numbering?.FindClosedPeriodsToRaise(numbers))
        );
    }

    private static (string, object?) DescribeEvidence(ResumeEvidence evidence, bool isRegister)
    {
        if (evidence is not ResumeEvidence.UsedNumbers(var numbers, _))
        {
            // A register ignores the count, because skipping would leave a gap in its numbers.
            var skipCount = isRegister ? null : (evidence as ResumeEvidence.Omitted)?.SkipCount;
            return evidence is ResumeEvidence.Omitted ? ("skip", skipCount) : ("unused", true);
        }

        // For plain IDs, only the highest one matters. A register has its own entry for each counter.
        var listed = string.Join(
            ", ",
            numbers.OrderByDescending(text => SequenceRules.ParseId(text)).Take(MaxListedNumbers)
        );
        return ("used", numbers.Count > MaxListedNumbers ? $"{listed}, ..." : listed);
    }

    private static object? FindLastNumber(string name, SequenceTable table) =>
        table.Find(name) switch
        {
            { Numbering: { } numbering } => numbering.LastNumber,
            { Row: var row } when row.LastId >= row.StartId => row.LastId,
            _ => null,
        };
}
