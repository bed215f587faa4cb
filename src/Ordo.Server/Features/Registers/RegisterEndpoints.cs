using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>
/// The routes that read and maintain registers. A register records the document numbers that a sequence has issued.
/// </summary>
internal static class RegisterEndpoints
{
    private const string CsvContentType = "text/csv";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/v1/sequences/{name}/register", ReadAsync)
            .Calls(RegisterOperations.ReadLines)
            .Produces<RegisterResponse>(additionalContentTypes: CsvContentType, contentType: RestJson.ContentType)
            .WithName("readRegister")
            .WithSummary("Read a sequence's register of issued numbers, as JSON or CSV")
            .WithDescription(
                $"The response header {RestHeaders.Position} identifies the version of the register that you read. "
                    + "After you have saved the numbers elsewhere, you can remove them from Ordo. To do so, send "
                    + "the header's value as `position` to /v1/sequences/NAME/archive."
            );
        routes
            .MapGet("/v1/sequences/{name}/preview", PreviewAsync)
            .Calls(RegisterOperations.Preview)
            .WithName("previewNumber")
            .WithSummary("Show the next formatted number without consuming it")
            .WithDescription("The number is not reserved, so another request may receive it.");
        routes
            .MapPost("/v1/sequences/{name}/void", VoidAsync)
            .Calls(RegisterOperations.Void)
            .WithName("voidNumber")
            .WithSummary("Void an issued number that was never used on a document")
            .WithDescription("The number is never issued again, not even for a retry with the same idempotency key.");
        routes
            .MapPut("/v1/sequences/{name}/periods/{period}", ClosePeriodAsync)
            .Calls(RegisterOperations.ClosePeriod)
            .WithName("closePeriod")
            .WithSummary("Close a period so that no more numbers are issued for it, or reopen it");
        routes
            .MapPost("/v1/sequences/{name}/archive", ArchiveAsync)
            .Calls(RegisterOperations.Archive)
            .WithName("archiveNumbers")
            .WithSummary("Remove numbers from a register after you have archived them outside Ordo")
            .WithDescription(
                "If one of the numbers was voided after you read the register, your copy is outdated and "
                    + "nothing is removed. Read and save the register again, and then retry."
            );
    }

    private static Task<JsonResult<NextResponse>> PreviewAsync(
        string name,
        [Description("The date of the document. It is required.")] DateOnly? date,
        [NotEmpty, Description(NextBody.SeriesHelp)] string? series,
        RestCall call
    ) =>
        call.RunAsync(
            RegisterOperations.Preview,
            new()
            {
                Name = name,
                Date = RegisterOperations.FormatDate(date),
                Series = series ?? "",
                Level = call.ReadLevel,
            },
            reply => NextResponse.From(name, reply)
        );

    private static Task ReadAsync(
        string name,
        [Description("Returns only the numbers issued for the given period, such as 2026 or 2026-12.")] string? period,
        [Description("Returns only the numbers from this ID onward.")] long? fromId,
        [Description("Returns only the numbers up to and including this ID.")] long? toId,
        [Description("Returns only the numbers from this document date onward.")] DateOnly? fromDate,
        [Description("Returns only the numbers up to and including this document date.")] DateOnly? toDate,
        [Description("Returns only this formatted number.")] string? number,
        [NotEmpty, Description("Returns only the numbers that were issued with this idempotency key.")] string? key,
        [Description("Returns only the void numbers, or only the others.")] bool? voided,
        [Description("Whether to start with the last number of the newest period.")] bool? descending,
        [Description("Continues after this formatted number, which is the last one of the previous page.")]
            string? after,
        [IntegerRange(1, int.MaxValue), Description("The maximum count of numbers. The default is all.")] long? limit,
        [NotEmpty, Description("Returns only the numbers of this series.")] string? series,
        [Description("If true, returns CSV that starts with a UTF-8 byte order mark, for Excel.")] bool? bom,
        [Description("If true, returns CSV with semicolons instead of commas, for Excel.")] bool? semicolons,
        RestCall call
    )
    {
        var request = new ReadLinesRequest
        {
            Name = name,
            Period = period ?? "",
            FromId = fromId ?? 0,
            FromDate = RegisterOperations.FormatDate(fromDate),
            ToId = toId ?? long.MaxValue,
            ToDate = RegisterOperations.FormatDate(toDate),
            Number = number ?? "",
            Key = key ?? "",
            Series = series ?? "",
            Descending = descending == true,
            After = after ?? "",
            Limit = (uint)(limit ?? 0),
            Level = call.ReadLevel,
        };
        if (voided is { } isVoid)
        {
            request.Voided = isVoid;
        }

        var pages = call.Stream(RegisterOperations.ReadLines, request);
        var csv = new StateMachine.RegisterCsvFormat(UsesSemicolons: semicolons == true, HasByteOrderMark: bom == true);
        var acceptsCsv = call
            .Request.Headers.Accept.ToString()
            .Contains(CsvContentType, StringComparison.OrdinalIgnoreCase);
        return acceptsCsv || csv.UsesSemicolons || csv.HasByteOrderMark
            ? call.SendPartsAsync(pages, StartCsv, WriteCsv)
            : call.SendJsonListAsync("numbers", pages, page => page.Lines.Select(NumberResponse.From), SetPosition);

        void SetPosition(RegisterLines page) => call.Response.Headers[RestHeaders.Position] = $"{page.Position}";

        void StartCsv(RegisterLines page)
        {
            SetPosition(page);
            call.Response.ContentType = $"{CsvContentType}; charset=utf-8";
            Encoding.UTF8.GetBytes(csv.Header, call.Response.BodyWriter);
        }

        void WriteCsv(RegisterLines page)
        {
            foreach (var line in page.Lines)
            {
                Encoding.UTF8.GetBytes(
                    csv.FormatLine(NumberResponse.From(line).ToCsvFields()),
                    call.Response.BodyWriter
                );
            }
        }
    }

    private static Task<JsonResult<VoidResponse>> VoidAsync(
        string name,
        JsonBody<VoidBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(RegisterOperations.Void, body.Value.ToRequest(name, session.Request), reply => new VoidResponse(
            name,
            reply.Number,
            reply.Id
        ));

    private static Task<NoContentResult> ClosePeriodAsync(
        string name,
        [Description("The period to close or reopen, such as 2026, 2026-Q4, 2026-12, 2026-W53 or 2026-12-31.")]
            string period,
        JsonBody<ClosePeriodBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            RegisterOperations.ClosePeriod,
            new()
            {
                Name = name,
                Period = period,
                Reopen = !body.Value.Closed,
                Session = session.Request,
            }
        );

    private static Task<JsonResult<ArchiveResponse>> ArchiveAsync(
        string name,
        JsonBody<ArchiveBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            RegisterOperations.Archive,
            new()
            {
                Name = name,
                Position = (ulong)body.Value.Position,
                Period = body.Value.Period ?? "",
                Session = session.Request,
            },
            reply => new ArchiveResponse(reply.Removed)
        );
}

[Description("The numbers of a register.")]
internal sealed record RegisterResponse(IEnumerable<NumberResponse> Numbers);

[Description("An issued number.")]
internal sealed record NumberResponse(
    [property: Description("The full formatted number, such as INV-2026-00017.")] string Number,
    string Period,
    long Id,
    [property: Description("The date of the document.")] string? Date,
    [property: Description("When the number was issued, in UTC.")] string? Time,
    string? Key,
    [property: Description("When the number was voided, in UTC.")] string? Voided,
    string? Reason,
    [property: Description("Present only if the format has a series.")] string? Series = null
)
{
    public static NumberResponse From(RegisterLine line) =>
        new(
            line.Number,
            line.Period,
            line.Id,
            RestJson.NullIfEmpty(line.Date),
            RestJson.FormatTimeOrNull(line.IssuedMs),
            RestJson.NullIfEmpty(line.Key),
            line.HasVoidReason ? RestJson.FormatTimeOrNull(line.VoidedMs) : null,
            line.HasVoidReason ? line.VoidReason : null,
            RestJson.NullIfEmpty(line.Series)
        );

    public string?[] ToCsvFields() =>
        [Number, Period, Id.ToString(CultureInfo.InvariantCulture), Date, Time, Key, Voided, Reason];
}

[Description("The number to void, and why. Set either `number` or `id`.")]
internal sealed record VoidBody(
    string Reason,
    [property: Description("The full formatted number, as it is printed on the document.")] string? Number = null,
    [property: Description("The ID of the number, if only one period has issued it and the format has no series.")]
        long? Id = null
)
{
    public VoidRequest ToRequest(string name, SessionRequest? session)
    {
        VoidRequest request = (Number, Id) switch
        {
            ({ } number, null) => new() { Number = number },
            (null, { } id) => new() { Id = id },
            _ => throw BindingException.Invalid("Send exactly one of the fields number and id."),
        };
        request.Name = name;
        request.Reason = Reason;
        request.Session = session;
        return request;
    }
}

[Description("The number that was voided.")]
internal sealed record VoidResponse(string Name, string Number, long Id);

[Description(
    "Whether to close the period or reopen it. The sequence issues no numbers for " + "dates in a closed period."
)]
internal sealed record ClosePeriodBody(bool Closed);

[Description(
    "Selects the numbers to remove from the register. Send this only after you have archived them outside Ordo."
)]
internal sealed record ArchiveBody(
    [property:
        IntegerRange(1),
        Description("The value of the Ordo-Position header that was returned when you read the register.")
    ]
        long Position,
    [property: Description(
        "The period whose numbers you have archived, such as 2026. Omit it if you have archived "
            + "the whole register."
    )]
        string? Period = null
);

[Description("How many numbers were removed.")]
internal sealed record ArchiveResponse(long Removed);

[JsonSerializable(typeof(RegisterResponse))]
[JsonSerializable(typeof(VoidBody))]
[JsonSerializable(typeof(VoidResponse))]
[JsonSerializable(typeof(ClosePeriodBody))]
[JsonSerializable(typeof(ArchiveBody))]
[JsonSerializable(typeof(ArchiveResponse))]
internal sealed partial class RegisterJsonContext : JsonSerializerContext;
