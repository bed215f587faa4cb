using System.Runtime.CompilerServices;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using static Ordo.Server.Operations.RequestFields;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Reads and maintains the registers that record document numbers.</summary>
internal static class RegisterOperations
{
    /// <summary>The highest limit for which all entries are sent in one part.</summary>
    public const int MaxSinglePartLimit = 1000;

    /// <summary>A read blocks the event loop and may wait for the disk, so each covers only a few blocks.</summary>
    private const int EntriesPerRead = 500;

    public static readonly ReadOperation<PreviewNumberRequest, NextResponse> Preview = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request =>
            request.Date.Length == 0
                ? "A preview needs the date of the document. Send a date such as 2026-12-31."
                : ToPreviewedCommand(request).Validate(),
        Read = (request, state, _) => ReadPreview(request, state),
    };

    public static readonly CommandOperation<VoidNumberRequest, VoidNumberResponse> Void = new()
    {
        Validate = request =>
            request.HasNumber || request.HasId ? null : "Send exactly one of the fields number and id.",
        ToCommand = request => new VoidNumberCommand(
            request.Name,
            request.Number,
            request.Reason,
            request.HasId ? request.Id : null
        ),
        ToReply = (request, result) => RegisterMapper.ToVoided(request, result.GetPayload<VoidedNumber>()),
        LogsFailure = true,
    };

    public static readonly ServerStreamOperation<ListEntriesRequest, ListEntriesResponse> ListEntries = new(
        Permission.Read
    )
    {
        Target = request => request.Name,
        Validate = request =>
            SequenceRules.ValidateName(request.Name)
            ?? ValidateDate(request.FromDate)
            ?? ValidateDate(request.ToDate)
            ?? SeriesRules.Validate(request.Series)
            ?? (request is { HasLimit: true, Limit: 0 } ? "Invalid limit 0. Use at least 1, or omit it." : null),
        Run = ListEntriesAsync,
    };

    public static readonly ReadOperation<GetPeriodRequest, GetPeriodResponse> GetPeriod = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request => SequenceRules.ValidateName(request.Name) ?? SeriesRules.Validate(request.After),
        Read = (request, state, _) => ReadPeriod(request, state),
    };

    public static readonly ActionOperation<GetReportRequest, GetReportResponse> GetReport = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request => SequenceRules.ValidateName(request.Name),
        Run = MemberReport.RunAsync,
    };

    public static readonly ActionOperation<CheckNumbersRequest, CheckNumbersResponse> CheckNumbers = new(
        Permission.Read
    )
    {
        Target = request => request.Name,
        Validate = request => SequenceRules.ValidateName(request.Name) ?? SeriesRules.Validate(request.Series),
        Run = UploadedFileCheck.RunAsync,
    };

    public static readonly CommandOperation<ClosePeriodRequest, Empty> ClosePeriod = new()
    {
        ToCommand = request => new ClosePeriodCommand(request.Name, request.Period, IsClosed: true),
    };

    public static readonly CommandOperation<ClosePeriodsRequest, Empty> ClosePeriods = new()
    {
        Validate = request =>
            request.ThroughPeriod.Length == 0
                ? "The request does not say what to close. Send the last period to close as throughPeriod."
                : null,
        ToCommand = request => new ClosePeriodsCommand(request.Name, request.ThroughPeriod, request.Permanent),
    };

    public static readonly CommandOperation<ReopenPeriodRequest, Empty> ReopenPeriod = new()
    {
        ToCommand = request => new ClosePeriodCommand(request.Name, request.Period, IsClosed: false),
    };

    public static readonly CommandOperation<TrimRegisterRequest, TrimRegisterResponse> Trim = new()
    {
        Validate = request =>
            request.ThroughPeriod.Length == 0
                ? "The request does not say what to delete. Send the last period to delete as throughPeriod."
                : null,
        ToCommand = request => new TrimRegisterCommand(request.Name, request.ThroughPeriod),
        ToReply = (_, result) =>
            new TrimRegisterResponse { PeriodCount = (uint)result.GetPayload<TrimmedRegister>().PeriodCount },
    };

    private static IssueNumbersCommand ToPreviewedCommand(PreviewNumberRequest request) =>
        new(request.Name, RegisterMapper.ParseDate(request.Date) ?? default, Series: request.Series);

    private static OperationResult<NextResponse> ReadPreview(PreviewNumberRequest request, IStateView state)
    {
        var command = ToPreviewedCommand(request);
        var result = state.Registers.Preview(command.RegisterName, command.DocumentDate, command.Series);
        return result.Status == CommandStatus.Ok
            ? SequenceMapper.ToNextResponse(request.Name, result)
            : CommandErrors.FromResult(result, command);
    }

    public static OperationResult<GetPeriodResponse> ReadPeriod(GetPeriodRequest request, IStateView state)
    {
        var limit = request.HasLimit ? ToInt32(request.Limit) : int.MaxValue;
        var (status, report) = state.Registers.DescribePeriod(request.Name, request.Period, limit, request.After);
        if (report is null)
        {
            return RegisterErrors.FromRead(status, state, request.Name, number: "");
        }

        return new GetPeriodResponse
        {
            Counters = { report.Counters.Select(RegisterMapper.ToPeriod) },
            Position = state.Position,
            AuditOffset = state.Topics.Find(AuditRules.TopicName)?.LastOffset ?? 0,
            Trimmed = report.IsTrimmed,
            ClosedAt = ProtobufTime.ToTimestampUnlessZero(report.ClosedAtMs),
            Totals = RegisterMapper.ToTotals(report),
            NextAfter = report.NextAfter ?? "",
        }.WithoutEmptyFields();
    }

    private static string? ValidateDate(string text) =>
        text.Length == 0 || RegisterMapper.ParseDate(text) is not null
            ? null
            : $"Invalid date {ClientInputText.QuoteAndTruncate(text)}. Use a date such as 2026-12-31.";

    public static async IAsyncEnumerable<OperationResult<ListEntriesResponse>> ListEntriesAsync(
        ListEntriesRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var page = await call.ReadAsync(Permission.Read, request.Name, request.ReadLevel, state =>
            ReadPage(request, default, state)
        );

        var remaining = request.HasLimit ? ToInt32(request.Limit) : int.MaxValue;
        var isSinglePart = remaining <= MaxSinglePartLimit;
        List<RegisterEntry> entries = [];
        while (!page.IsError)
        {
            var cursor = page.Value.NextCursor;
            var count = Math.Min(remaining, page.Value.Numbers.Count);
            entries.AddRange(page.Value.Numbers.Take(count).Select(RegisterMapper.ToEntry));
            remaining -= count;
            var hasMore = !page.Value.IsLastPage || count < page.Value.Numbers.Count;
            var isComplete = !hasMore || remaining == 0;
            if (isComplete || !isSinglePart)
            {
                yield return new ListEntriesResponse
                {
                    Entries = { entries },
                    NextAfter = hasMore && remaining == 0 ? GetNextAfter(entries[^1], request.Descending) : "",
                }.WithoutEmptyFields();
                entries.Clear();
            }

            if (isComplete)
            {
                yield break;
            }

            cancellation.ThrowIfCancellationRequested();
            page = await call.ReadAgainAsync(state => ReadPage(request, cursor, state));
        }

        yield return page.Error;
    }

    private static string GetNextAfter(RegisterEntry entry, bool isDescending) =>
        entry.HasLastNumber && !isDescending ? entry.LastNumber : entry.Number;

    public static OperationResult<RegisterPage> ReadPage(
        ListEntriesRequest request,
        RegisterCursor cursor,
        IStateView state
    )
    {
        var query = RegisterMapper.ToQuery(request);
        var position = request.HasPosition ? Math.Min(request.Position, state.Position) : state.Position;
        var (status, page) = state.Registers.ReadPage(request.Name, query, cursor, position, EntriesPerRead);
        var number = request.HasNumber ? request.Number : request.After;
        return page is null ? RegisterErrors.FromRead(status, state, request.Name, number) : page;
    }
}
