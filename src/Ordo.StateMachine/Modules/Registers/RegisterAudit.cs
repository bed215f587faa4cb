using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Describes the administrative commands of registers. See <see cref="StateModule.DescribeChange"/>.</summary>
internal static class RegisterAudit
{
    public static AuditRecord? Describe(RegisterCommand command, RegisterTable table)
    {
        var name = command.RegisterName;
        return command switch
        {
            CreateRegisterCommand create => AuditRecord.Create(
                "sequence.create",
                name,
                ("format", create.FormatPattern),
                ("period", create.PeriodRule.KindText),
                ("yearStart", create.PeriodRule.YearStartText),
                ("chronological", create.IsChronological),
                ("maxLength", create.MaxLength > 0 ? create.MaxLength : null),
                ("start", create.StartId),
                ("periodStartIds", create.StartIdsByPeriodName?.Select(static start => $"{start.Key}={start.Value}")),
                ("trimDelayMs", create.IdempotencyKeyRetentionMs)
            ),
            ChangeFormatCommand change => AuditRecord.Create(
                "sequence.update",
                name,
                ("format", change.FormatPattern),
                ("fromPeriod", change.FromPeriod)
            ),

            // The counts reveal the numbers that were issued while a closed period was open again.
            ClosePeriodCommand close => AuditRecord.Create(
                close.IsClosed ? "sequence.close" : "sequence.reopen",
                name,
                ("period", close.PeriodName),
                ("issued", table.CountIssued(name, close.PeriodName))
            ),
            ClosePeriodsCommand close => AuditRecord.Create(
                "sequence.close",
                name,
                ("throughPeriod", close.ThroughPeriodName),
                ("issued", table.CountIssuedInOpenPeriods(name, close.ThroughPeriodName)),
                ("permanent", close.IsPermanent ? true : null)
            ),
            TrimRegisterCommand trim => AuditRecord.Create(
                "sequence.trim",
                name,
                ("throughPeriod", trim.ThroughPeriodName)
            ),
            VoidNumberCommand number => DescribeVoid(number, table),
            _ => null,
        };
    }

    private static AuditRecord DescribeVoid(VoidNumberCommand command, RegisterTable table)
    {
        var target = table.FindNumberToVoid(command);
        return AuditRecord.Create(
            "number.void",
            command.RegisterName,
            ("number", target?.Number),
            ("reason", command.Reason),
            ("closedPeriod", target?.ClosedPeriod)
        );
    }
}
