using System.ComponentModel;
using System.Globalization;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that issue IDs, and that manage sequences and their idempotency keys.</summary>
internal static class SequenceEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/sequences/{name}/next", NextAsync)
            .Calls(SequenceOperations.Next, RegisterOperations.Issue)
            .WithName("nextIds")
            .WithSummary("Issue the next IDs of a sequence")
            .WithDescription("Issues all requested IDs or none. Options can be sent as parameters or in a JSON body.");
        routes
            .MapGet("/v1/sequences", ListAsync)
            .Calls(SequenceOperations.List)
            .Produces<SequenceListResponse>()
            .WithName("listSequences")
            .WithSummary("List the sequences that you may read, in ordinal order of their names")
            .WithDescription(
                "A long list is read and sent in parts, so it is not a snapshot of one moment. It may "
                    + "include changes made during the request."
            );
        routes
            .MapGet("/v1/sequences/{name}", GetAsync)
            .Calls(SequenceOperations.Get)
            .WithName("getSequence")
            .WithSummary("Describe a sequence");
        routes
            .MapPut("/v1/sequences/{name}", CreateAsync)
            .Calls(SequenceOperations.Create, RegisterOperations.Create)
            .Produces<SequenceResponse>(StatusCodes.Status201Created)
            .WithName("createSequence")
            .WithSummary("Create a sequence")
            .WithDescription("Returns status 200 if the sequence already exists with these settings.");
        routes
            .MapPatch("/v1/sequences/{name}", UpdateAsync)
            .Calls(SequenceOperations.SetKeyRetention, RegisterOperations.SetFormat)
            .WithName("updateSequence")
            .WithSummary("Change a sequence's number format or the retention time of its idempotency keys");
        routes
            .MapPost("/v1/sequences/{name}/advance", AdvanceAsync)
            .Calls(SequenceOperations.Advance)
            .WithName("advanceSequence")
            .WithSummary("Make a sequence continue after a number")
            .WithDescription("Never lowers a counter, and never resumes a suspended sequence.");
        routes
            .MapDelete("/v1/sequences/{name}", RemoveAsync)
            .Calls(SequenceOperations.Remove)
            .WithName("removeSequence")
            .WithSummary("Remove a sequence and its idempotency keys");
        routes
            .MapGet("/v1/sequences/{name}/keys/{**key}", GetKeyAsync)
            .Calls(SequenceOperations.DescribeKey)
            .WithName("getIdempotencyKey")
            .WithSummary("Look up the IDs that an earlier request received, using its idempotency key");
    }

    private static Task<JsonResult<NextResponse>> NextAsync(
        string name,
        [IntegerRange(1, StateMachine.SequenceRules.MaxIdsPerCommand), Description(NextBody.CountHelp)] long? count,
        [Description(NextBody.CreateHelp)] bool? create,
        [Description(NextBody.DateHelp)] DateOnly? date,
        [NotEmpty, Description(NextBody.SeriesHelp)] string? series,
        [FromHeader(Name = RestHeaders.IdempotencyKey), NotEmpty, Description(NextBody.KeyHelp)] string? key,
        JsonBody<NextBody> body,
        SessionHeaders session,
        RestCall call
    )
    {
        var ids = (uint)(Merge("count", count, body.Value.Count) ?? 1);
        var mustExist = Merge("create", create, body.Value.Create) == false;
        var idempotencyKey = Merge("key", IdempotencyKeyHeader.Parse(key), body.Value.Key) ?? "";
        var seriesName = Merge("series", series, body.Value.Series) ?? "";
        if (Merge("date", date, body.Value.Date) is not { } documentDate)
        {
            if (seriesName.Length > 0)
            {
                throw BindingException.Invalid(
                    "A number of a series needs the date of its document. Send a date such as date=2026-12-31."
                );
            }

            var next = new NextRequest
            {
                Name = name,
                Count = ids,
                MustExist = mustExist,
                Key = idempotencyKey,
                Session = session.Request,
            };
            return call.RunAsync(SequenceOperations.Next, next, ToResponse);
        }

        var issue = new Issue
        {
            Date = documentDate.ToString("O", CultureInfo.InvariantCulture),
            Count = ids,
            Series = seriesName,
        };
        return call.RunAsync(
            RegisterOperations.Issue,
            new()
            {
                Name = name,
                Issue = issue,
                Key = idempotencyKey,
                Session = session.Request,
            },
            ToResponse
        );

        NextResponse ToResponse(NextReply reply)
        {
            call.ReportReplayed(reply.Replayed);
            return NextResponse.From(name, reply);
        }
    }

    /// <summary>
    /// Returns the value of an option that can be sent as a parameter or in the body. Throws if the request has two
    /// different values for it.
    /// </summary>
    private static T Merge<T>(string name, T parameter, T inBody) =>
        parameter is null || inBody is null || EqualityComparer<T>.Default.Equals(parameter, inBody)
            ? parameter ?? inBody
            : throw BindingException.Invalid(
                $"The body and the parameters have different values for '{name}'. Send it once."
            );

    private static Task ListAsync(
        [Description("Lists only the names that sort after the given name.")] string? after,
        [IntegerRange(1), Description("The maximum number of sequences to list. The default is all sequences.")]
            long? limit,
        [Description(ListQuery.PrefixHelp)] string? prefix,
        [Description(ListQuery.ContainsHelp)] string? contains,
        [Description("Lists only the sequences with a format, or only those without one.")] bool? hasFormat,
        RestCall call
    ) =>
        call.SendJsonListAsync(
            "sequences",
            call.ListPagesAsync(
                SequenceOperations.List,
                new ListQuery(after, limit, prefix, contains),
                reply => reply.Sequences,
                sequence => sequence.Name,
                sequence => hasFormat is null || hasFormat == (sequence.Format.Length > 0)
            ),
            page => page.Select(SequenceResponse.From)
        );

    private static Task<JsonResult<SequenceResponse>> GetAsync(string name, RestCall call) =>
        call.RunAsync(SequenceOperations.Get, new() { Name = name, Level = call.ReadLevel }, SequenceResponse.From);

    private static Task<JsonResult<SequenceResponse>> CreateAsync(
        string name,
        JsonBody<CreateSequenceBody> body,
        SessionHeaders session,
        RestCall call
    )
    {
        return body.Value.Format is null
            ? call.RunAsync(SequenceOperations.Create, body.Value.ToSequenceRequest(name, session.Request), ToResponse)
            : call.RunAsync(RegisterOperations.Create, body.Value.ToRegisterRequest(name, session.Request), ToResponse);

        SequenceResponse ToResponse(Sequence sequence)
        {
            call.ReportCreated($"/v1/sequences/{name}", sequence.Existed);
            return SequenceResponse.From(sequence) with
            {
                RemovedNext = sequence.RemovedNext > 0 ? sequence.RemovedNext : null,
            };
        }
    }

    private static Task<JsonResult<SequenceResponse>> UpdateAsync(
        string name,
        JsonBody<UpdateSequenceBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        body.Value switch
        {
            { Format: null, FromPeriod: not null } => throw BindingException.Invalid(
                "The field fromPeriod needs a format. Send both fields, or omit fromPeriod."
            ),
            { KeyRetentionMs: { } retention, Format: null } => call.RunAsync(
                SequenceOperations.SetKeyRetention,
                new()
                {
                    Name = name,
                    KeyRetentionMs = retention,
                    Session = session.Request,
                },
                SequenceResponse.From
            ),
            { KeyRetentionMs: null, Format: { } format } => call.RunAsync(
                RegisterOperations.SetFormat,
                new()
                {
                    Name = name,
                    Format = format,
                    FromPeriod = body.Value.FromPeriod ?? "",
                    Session = session.Request,
                },
                SequenceResponse.From
            ),
            _ => throw BindingException.Invalid("Send exactly one of the fields keyRetentionMs and format."),
        };

    private static Task<JsonResult<AdvanceResponse>> AdvanceAsync(
        string name,
        JsonBody<AdvanceBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            SequenceOperations.Advance,
            new()
            {
                Name = name,
                After = body.Value.After,
                Session = session.Request,
            },
            reply => new AdvanceResponse(name, reply.PreviousNext, reply.Next, reply.Next != reply.PreviousNext)
        );

    private static Task<NoContentResult> RemoveAsync(string name, SessionHeaders session, RestCall call) =>
        call.RunAsync(SequenceOperations.Remove, new() { Name = name, Session = session.Request });

    private static Task<JsonResult<KeyResponse>> GetKeyAsync(
        string name,
        [Description("The percent-encoded key.")] string? key,
        RestCall call
    )
    {
        var exactKey = CatchAllParameter.Decode(call.Request, key) ?? ""; // Validation rejects an empty key.
        return call.RunAsync(
            SequenceOperations.DescribeKey,
            new()
            {
                Name = name,
                Key = exactKey,
                Level = call.ReadLevel,
            },
            reply => KeyResponse.From(name, exactKey, reply)
        );
    }
}

[Description(
    "The options of the request, which you can send in the body instead of as parameters. If you send an "
        + "option in both ways, the two values must match."
)]
[AllowsNullMembers]
internal sealed record NextBody(
    [property: IntegerRange(1, StateMachine.SequenceRules.MaxIdsPerCommand), Description(NextBody.CountHelp)]
        long? Count = null,
    [property: Description(NextBody.CreateHelp)] bool? Create = null,
    [property: NotEmpty, Description(NextBody.KeyHelp)] string? Key = null,
    [property: Description(NextBody.DateHelp)] DateOnly? Date = null,
    [property: NotEmpty, Description(NextBody.SeriesHelp)] string? Series = null
)
{
    public const string CountHelp = "The number of IDs to issue. The default is 1.";
    public const string CreateHelp =
        "Whether to create the sequence if it does not exist. The default is true. The new sequence starts at 1 "
        + "and counts up by 1.";
    public const string KeyHelp =
        "An idempotency key. A retry with the same key receives the original result during the key retention, and for "
        + "a document number until that number is archived.";
    public const string DateHelp = "The date of the document. A sequence with a format requires it.";
    public const string SeriesHelp =
        "The series whose counter to use, such as a branch. A format with {series} requires it.";
}

[Description("The issued IDs. They run from `first` to `last` in increments of the sequence's step.")]
internal sealed record NextResponse(
    string Name,
    long First,
    long Last,
    [property: Description(
        "The first issued number, such as INV-2026-00017. Present only if the sequence has a format."
    )]
        string? Text = null,
    [property: Description(
        "All formatted numbers issued for this request. Present only if the sequence has a format and you "
            + "requested more than one number."
    )]
        string[]? Texts = null,
    [property: Description(
        "The date that the document must show. Present only if the sequence has a format. If the sequence was "
            + "created with `chronological`, dates never go backward, so this date can be later than the one that "
            + "you requested."
    )]
        string? Date = null,
    [property: Description("When the key's retention ends, in UTC. Present only if the request had a key.")]
        string? KeyExpires = null,
    [property: Description("The series of the numbers. Present only if the format has a series.")] string? Series = null
)
{
    public static NextResponse From(string name, NextReply reply)
    {
        string[] texts = reply.Text.Length == 0 ? [] : reply.Text.Split('\n');
        return new(
            name,
            reply.First,
            reply.Last,
            texts.FirstOrDefault(),
            texts.Length > 1 ? texts : null,
            RestJson.NullIfEmpty(reply.Date),
            RestJson.FormatTimeOrNull(reply.KeyExpiresMs),
            RestJson.NullIfEmpty(reply.Series)
        );
    }
}

[Description(
    "The settings of a new sequence. If you set a format, the sequence issues document numbers and records "
        + "each one in a register."
)]
internal sealed record CreateSequenceBody(
    [property: IntegerRange(0)] long Start = 1,
    [property: IntegerRange(1, StateMachine.SequenceRules.MaxStep)] long Step = 1,
    [property: IntegerRange(
        StateMachine.IdempotencyKeyRules.MinRetentionMs,
        StateMachine.IdempotencyKeyRules.MaxRetentionMs
    )]
        long? KeyRetentionMs = null,
    [property: Description("How numbers are printed, such as INV-{yyyy}-{id:00000}.")] string? Format = null,
    [property: NotEmpty, Description("How often numbering restarts. Use year, quarter, month, week or day.")]
        string? Period = null,
    [property: NotEmpty, Description("The month and day on which the fiscal year begins, such as 07-01 for July 1.")]
        string? YearBegins = null,
    [property: Description(
        "If true, document dates never go backward within a period. For example, if the previous number is "
            + "dated March 5 and you request March 3, the new number is also dated March 5."
    )]
        bool Chronological = false,
    [property: Description(
        "Sets the first ID of individual periods. For example, map 2026 to 500 to start that year at ID 500. "
            + "All other periods begin at `start`."
    )]
        Dictionary<string, long>? Starts = null,
    [property:
        IntegerRange(1, StateMachine.NumberFormat.MaxNumberLength),
        Description("The maximum length of a formatted number. A request for a longer number is rejected.")
    ]
        long? MaxLength = null
)
{
    public CreateRequest ToSequenceRequest(string name, SessionRequest? session) =>
        Period is null && YearBegins is null && !Chronological && Starts is null && MaxLength is null
            ? new()
            {
                Name = name,
                Start = Start,
                Step = Step,
                KeyRetentionMs = KeyRetentionMs ?? 0,
                Session = session,
            }
            : throw BindingException.Invalid(
                "The fields period, yearBegins, chronological, maxLength and starts need a format for the sequence's "
                    + "numbers. Omit them, or set the field format to a template, such as INV-{yyyy}-{id:00000}."
            );

    public CreateRegisterRequest ToRegisterRequest(string name, SessionRequest? session) =>
        Step == 1
            ? new()
            {
                Name = name,
                Format = Format,
                Period = Period ?? "",
                YearStart = YearBegins ?? "",
                Chronological = Chronological,
                MaxLength = (uint)(MaxLength ?? 0),
                Start = Start,
                KeyRetentionMs = KeyRetentionMs ?? 0,
                PeriodStartIds = { Starts ?? [] },
                Session = session,
            }
            : throw BindingException.Invalid(
                "A sequence with a format always counts up by 1, so leave out step from the request."
            );
}

[Description("A change to a sequence. Set either `keyRetentionMs` or `format`, but not both.")]
internal sealed record UpdateSequenceBody(
    [property: IntegerRange(
        StateMachine.IdempotencyKeyRules.MinRetentionMs,
        StateMachine.IdempotencyKeyRules.MaxRetentionMs
    )]
        long? KeyRetentionMs = null,
    string? Format = null,
    [property:
        NotEmpty,
        Description(
            "The first period of the format, such as 2027. By default, it is the one after the last number that is "
                + "not void. Periods that have numbers keep their format."
        )
    ]
        string? FromPeriod = null
);

[Description("The number after which a sequence continues.")]
internal sealed record AdvanceBody(
    [property: NotEmpty, Description("A formatted number, or an ID as a string if the sequence has no format.")]
        string After
);

[Description("The next number of the counter before and after the request.")]
internal sealed record AdvanceResponse(string Name, string PreviousNext, string Next, bool Changed);

[Description(
    "The settings and state of a sequence. The fields `format`, `formats`, `period`, `periods`, "
        + "`unarchivedPeriods`, `yearBegins` and `chronological` are present only if the sequence has a format. Of "
        + "these fields, a list of sequences has only `format`."
)]
internal sealed record SequenceResponse(
    string Name,
    [property: Description("The last ID that was issued. If none was issued yet, this is the start minus the step.")]
        long Last,
    long Step,
    long KeyRetentionMs,
    [property: Description("The first ID.")] long Start,
    [property: Description("Whether the sequence issues no numbers until it is resumed after a restore.")]
        bool Suspended,
    string? Format = null,
    [property: Description("The last formatted number. Present only if the sequence has issued one.")]
        string? LastText = null,
    [property: WrittenWith("periods")] string? Period = null,
    string? YearBegins = null,
    bool? Chronological = null,
    IEnumerable<FormatResponse>? Formats = null,
    IEnumerable<PeriodResponse>? Periods = null,
    [property: Description("Every period that has unarchived numbers in any series, oldest first.")]
        IEnumerable<UnarchivedPeriodResponse>? UnarchivedPeriods = null,
    [property: Description(
        "Present only if this request recreated a removed sequence. It is the ID that the removed sequence "
            + "would have issued next."
    )]
        long? RemovedNext = null,
    [property: Description("The maximum length of a formatted number. Present only if there is a limit.")]
        long? MaxLength = null,
    [property: Description("How many earlier entries are missing from `periods`, if any. It lists at most 10,000.")]
        long? OmittedPeriods = null,
    [property: Description(
        "The period in which the format begins. Present only if this request set a format that follows another one."
    )]
        string? FormatFromPeriod = null
)
{
    public static SequenceResponse From(Sequence sequence)
    {
        var register = sequence.Register;
        return new(
            sequence.Name,
            sequence.Last,
            sequence.Step,
            sequence.KeyRetentionMs,
            sequence.Start,
            sequence.Suspended,
            RestJson.NullIfEmpty(sequence.Format),
            RestJson.NullIfEmpty(sequence.LastText),
            RestJson.NullIfEmpty(register?.Period ?? ""),
            register?.YearStart,
            register?.Chronological,
            register?.Formats.Select(format => new FormatResponse(
                RestJson.NullIfEmpty(format.FromPeriod),
                format.Format
            )),
            register?.Periods.Select(PeriodResponse.From),
            register?.UnarchivedPeriods.Select(period => new UnarchivedPeriodResponse(period.Name, period.IsClosed)),
            MaxLength: register?.MaxLength > 0 ? register.MaxLength : null,
            OmittedPeriods: register?.OmittedPeriods > 0 ? register.OmittedPeriods : null,
            FormatFromPeriod: RestJson.NullIfEmpty(sequence.FormatFromPeriod)
        );
    }
}

[Description(
    "A number format of the sequence. The field `from` is the first period that uses the format. "
        + "It is null for the format with which the sequence was created."
)]
internal sealed record FormatResponse(string? From, string Format);

[Description("A period that has unarchived numbers.")]
internal sealed record UnarchivedPeriodResponse(
    string Period,
    [property: Description("Whether the period is closed to new numbers.")] bool IsClosed
);

[Description("A period of a sequence, such as a year. Each series in a period has its own entry and numbering.")]
internal sealed record PeriodResponse(
    string Period,
    long Start,
    long Last,
    string? LastText,
    [property: Description(
        "The lowest ID of this period that is still in the register. Any lower IDs were archived and removed."
    )]
        long KeptFrom,
    long Voids,
    [property: Description("When this period was closed to new numbers, in UTC.")] string? Closed,
    string? Series = null
)
{
    public static PeriodResponse From(RegisterPeriod period) =>
        new(
            period.Name,
            period.Start,
            period.Last,
            RestJson.NullIfEmpty(period.LastText),
            period.FirstRetained,
            period.VoidedCount,
            RestJson.FormatTimeOrNull(period.ClosedMs),
            RestJson.NullIfEmpty(period.Series)
        );
}

[Description("Sequences in ordinal order of their names.")]
internal sealed record SequenceListResponse(IEnumerable<SequenceResponse> Sequences);

[Description(
    "The IDs issued for an idempotency key. The fields `text`, `date` and `void` are present if "
        + "the sequence has a format."
)]
internal sealed record KeyResponse(
    string Name,
    string Key,
    long First,
    long Last,
    [property: JsonPropertyOrder(1)] string KeyExpires,
    string? Text = null,
    string? Date = null,
    bool? Void = null,
    string? Series = null
)
{
    public static KeyResponse From(string name, string key, DescribeKeyReply reply)
    {
        var ids = NextResponse.From(name, reply.Ids);
        return new(
            name,
            key,
            ids.First,
            ids.Last,
            UnixTime.ToIsoString(reply.Ids.KeyExpiresMs),
            ids.Text,
            ids.Date,
            ids.Text is null ? null : reply.Voided,
            ids.Series
        );
    }
}

[JsonSerializable(typeof(NextBody))]
[JsonSerializable(typeof(NextResponse))]
[JsonSerializable(typeof(CreateSequenceBody))]
[JsonSerializable(typeof(UpdateSequenceBody))]
[JsonSerializable(typeof(AdvanceBody))]
[JsonSerializable(typeof(AdvanceResponse))]
[JsonSerializable(typeof(SequenceListResponse))]
[JsonSerializable(typeof(KeyResponse))]
internal sealed partial class SequenceJsonContext : JsonSerializerContext;
