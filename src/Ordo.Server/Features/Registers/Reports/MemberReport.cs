using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Permission = Ordo.StateMachine.Permission;

namespace Ordo.Server.Features;

/// <summary>Builds an <see cref="AuditorReport"/> on a member, within the member's limits.</summary>
internal static class MemberReport
{
    private const int MaxRows = 10_000;

    /// <summary>The memory of a row with a long reason, until the reply has been built.</summary>
    private const long BytesPerRow = 2048;

    public static async Task<OperationResult<GetReportResponse>> RunAsync(GetReportRequest request, OperationCall call)
    {
        var get = new GetPeriodRequest
        {
            Name = request.Name,
            Period = request.Period,
            Limit = (uint)(request.All ? MaxRows + 1 : AuditorReport.MaxRows),
        };
        var period = await call.ReadAsync(Permission.Read, request.Name, default, state =>
            RegisterOperations.ReadPeriod(get, state)
        );
        if (period.IsError)
        {
            return period.Error;
        }

        var report = new AuditorReport(request, period.Value);
        var error = await AddEntriesAsync(report, call) ?? await AddRecordsAsync(report, call);
        return error is null ? report.Describe() : error;
    }

    private static async Task<OperationError?> AddEntriesAsync(AuditorReport report, OperationCall call)
    {
        var list = report.CreateEntriesRequest();
        await foreach (var page in RegisterOperations.ListEntriesAsync(list, call, call.Cancellation))
        {
            if (page.IsError)
            {
                if (page.Error.Code != OrdoErrorCode.NumberTrimmed)
                {
                    return page.Error;
                }

                report.MarkTrimmed();
                break;
            }

            report.AddEntries(page.Value);
            if (CheckSize(report, call) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private static async Task<OperationError?> AddRecordsAsync(AuditorReport report, OperationCall call)
    {
        var list = new ListAuditRecordsRequest { Name = report.Request.Name };
        do
        {
            call.Cancellation.ThrowIfCancellationRequested();
            var page = await call.ReadAgainAsync(state => AuditOperations.ReadPage(list, state, call));
            if (page.IsError)
            {
                return page.Error;
            }

            foreach (var record in page.Value.Records)
            {
                report.AddRecord(record);
            }

            if (CheckSize(report, call) is { } error)
            {
                return error;
            }

            report.HistoryStart = page.Value.HistoryStart;
            list.After = page.Value.NextAfter;
        } while (list.After.Length > 0);

        return null;
    }

    private static OperationError? CheckSize(AuditorReport report, OperationCall call)
    {
        if (report.RowCount > MaxRows)
        {
            var command = ShellCommand.Mention(
                $"ordo seq report {report.Request.Name} --period {report.Request.Period}"
            );
            return new OperationError(OrdoErrorCode.Rejected, $"The report has over {MaxRows:N0} rows. Run {command}.");
        }

        return call.TryHoldReplyBytes(BytesPerRow * report.RowCount) ? null : FlowController.BusyError;
    }
}
