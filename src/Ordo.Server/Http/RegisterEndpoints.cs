using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>What became of the numbers of a sequence with a format: read the register, void, close a period, remove
/// what is archived.</summary>
internal sealed class RegisterEndpoints(HttpFrontEnd frontEnd)
{
    private const string CsvContentType = "text/csv";

    /// <summary>Where in the order a register was read: an archive says it when it has the numbers removed.</summary>
    private const string LogPositionHeader = "Ordo-Position";

    /// <summary>
    /// A long register is read and sent in pages: one holds up the member for a fraction of a millisecond.
    /// </summary>
    private const int PageSize = 500;

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The sequence; it has a format.");
        routes
            .MapGet("/v1/sequences/{name}/register", ReadRegisterAsync)
            .WithApiDocsAndValidation(
                ReadRegisterAsync,
                "sequences",
                "readRegister",
                "Every number with its date, time and key, and whether it is void and why; all as they were at one position.",
                name,
                ApiDocs.QueryParameter("period", OpenApiSchemas.AnyString, "Only those of one period, such as 2026."),
                ApiDocs.QueryParameter("from", OpenApiSchemas.AnyString, "From this id on, or from this date on."),
                ApiDocs.QueryParameter("to", OpenApiSchemas.AnyString, "Up to this id, or to this date."),
                ApiDocs.QueryParameter(
                    "number",
                    OpenApiSchemas.AnyString,
                    "Only this one: as it is printed, or its id where only one period has given it."
                ),
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The numbers. The header Ordo-Position says where in the order they were read.",
                    OpenApiSchemas.RegisterContents
                ),
                ApiDocs.DescribeAlternativeContentType(
                    200,
                    CsvContentType,
                    OpenApiSchemas.AnyString,
                    "As text/csv: a line each, below one with the names of the columns."
                ),
                ApiDocs.ProblemResponses(400, 404, 409, 503)
            );
        routes
            .MapPost("/v1/sequences/{name}/void", VoidNumberAsync)
            .RequirePermission(Permission.Write)
            .WithApiDocsAndValidation(
                VoidNumberAsync,
                "sequences",
                "voidNumber",
                "Marks a number that never became a document. It is never given again, not to its key either.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.VoidNumberRequest),
                ApiDocs.DescribeResponse(200, "The number is void.", OpenApiSchemas.VoidNumberResponse),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPut("/v1/sequences/{name}/periods/{period}", CloseOrReopenPeriodAsync)
            .WithApiDocsAndValidation(
                CloseOrReopenPeriodAsync,
                "sequences",
                "closePeriod",
                "Closes a period, in which no number is given any more, or opens it again.",
                name,
                ApiDocs.PathParameter("period", OpenApiSchemas.AnyString, "Such as 2026, 2026-12 or 2026-12-31."),
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.ClosePeriodRequest),
                ApiDocs.DescribeResponse(204, "It is closed, or open."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPost("/v1/sequences/{name}/archive", RemoveArchivedNumbersAsync)
            .WithApiDocsAndValidation(
                RemoveArchivedNumbersAsync,
                "sequences",
                "archiveNumbers",
                "Removes numbers from the register that were read before and are kept elsewhere now. None goes when one was voided since.",
                name,
                ApiDocs.DescribeRequestBody(OpenApiSchemas.ArchiveNumbersRequest),
                ApiDocs.DescribeResponse(200, "How many numbers were removed.", OpenApiSchemas.ArchiveNumbersResponse),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task ReadRegisterAsync(HttpContext context)
    {
        if (
            !SequenceEndpoints.TryGetRouteNameOrWriteProblem(context, out var name)
            || !TryParseQuery(context, out var query)
        )
        {
            return;
        }

        if (
            await frontEnd.ReadStateOrWriteProblemAsync(context, state => ReadPage(state, name, query, default))
            is not { } first
        )
        {
            return;
        }

        if (first.Page is null)
        {
            CommandProblemFactory
                .FromRegisterResult(CommandResult.FromStatus(first.Status), name, query.FormattedNumberOrId)
                .Write(context.Response);
            return;
        }

        context.Response.Headers[LogPositionHeader] = $"{first.Page.NextCursor.AsOfLogPosition}";
        var pages = new RegisterPageSource(first.Page, previous =>
            frontEnd.ReadLocalStateOrAbortAsync(context, state => ReadPage(state, name, query, previous.NextCursor))
        );
        await (
            context.Request.Headers.Accept.ToString().Contains(CsvContentType, StringComparison.OrdinalIgnoreCase)
                ? WriteCsvAsync(context, pages)
                : WriteJsonAsync(context, pages)
        );
    }

    private static RegisterPageResult ReadPage(OrdoState state, string name, RegisterQuery query, RegisterCursor from)
    {
        var (status, page) = state.Registers.ReadPage(name, query, from, state.Position, PageSize);
        return new RegisterPageResult(status, page);
    }

    private static async Task WriteCsvAsync(HttpContext context, RegisterPageSource pages)
    {
        var output = context.Response.BodyWriter;
        context.Response.ContentType = CsvContentType + "; charset=utf-8";
        Encoding.UTF8.GetBytes(RegisterFormatter.CsvHeader, output);
        await WritePagesAsync(
            context,
            pages,
            number => Encoding.UTF8.GetBytes(RegisterFormatter.FormatCsvLine(number), output),
            static () => { }
        );
    }

    private static async Task WriteJsonAsync(HttpContext context, RegisterPageSource pages)
    {
        context.Response.ContentType = JsonResponse.ContentType;
        using var writer = new Utf8JsonWriter(context.Response.BodyWriter, JsonResponse.WriterOptions);
        writer.WriteStartObject();
        writer.WriteStartArray("numbers");
        if (await WritePagesAsync(context, pages, number => RegisterFormatter.WriteJson(writer, number), writer.Flush))
        {
            writer.WriteEndArray();
            writer.WriteEndObject();
            writer.Flush();
        }
    }

    /// <summary>Writes a page, sends it, and only then reads the next one. False when the answer was cut off.</summary>
    private static async Task<bool> WritePagesAsync(
        HttpContext context,
        RegisterPageSource pages,
        Action<IssuedNumberDescription> write,
        Action flush
    )
    {
        var page = pages.FirstPage;
        while (true)
        {
            foreach (var number in page.Numbers)
            {
                write(number);
            }

            if (page.IsLastPage)
            {
                return true;
            }

            flush();
            if (
                !await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, TimeProvider.System)
                || await pages.ReadNextPage(page) is not { } next
            )
            {
                return false;
            }

            if (next.Page is null)
            {
                context.Abort(); // Some of it was archived or removed meanwhile: half a register is none.
                return false;
            }

            page = next.Page;
        }
    }

    private async Task VoidNumberAsync(HttpContext context)
    {
        if (
            SequenceEndpoints.TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.SubmitOrWriteProblemAsync<VoidNumberCommand>(context, name, TryReadVoidNumberBody)
                is { } result
        )
        {
            JsonResponse.Write(context.Response, writer =>
            {
                writer.WriteString("name", name);
                writer.WriteString("number", result.NumberTemplate!.Format(result.FirstIdOrOffset));
                writer.WriteNumber("id", result.FirstIdOrOffset);
            });
        }
    }

    private async Task CloseOrReopenPeriodAsync(HttpContext context)
    {
        if (
            SequenceEndpoints.TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.SubmitOrWriteProblemAsync<ClosePeriodCommand>(
                context,
                name,
                (
                    string sequenceName,
                    ReadOnlySequence<byte> json,
                    out ClosePeriodCommand command,
                    out HttpProblem problem
                ) =>
                    TryReadClosePeriodBody(
                        sequenceName,
                        (string)context.Request.RouteValues["period"]!,
                        json,
                        out command,
                        out problem
                    )
            )
                is not null
        )
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private async Task RemoveArchivedNumbersAsync(HttpContext context)
    {
        if (
            SequenceEndpoints.TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.SubmitOrWriteProblemAsync<ArchiveNumbersCommand>(context, name, TryReadArchiveBody)
                is { } result
        )
        {
            JsonResponse.Write(context.Response, writer => writer.WriteNumber("removed", result.LastIdOrOffset));
        }
    }

    private static bool TryReadVoidNumberBody(
        string name,
        ReadOnlySequence<byte> json,
        out VoidNumberCommand command,
        out HttpProblem problem
    )
    {
        var (number, reason) = ("", "");
        var body = (number, reason);
        var isValid = JsonObjectReader.TryRead(json, ["number", "reason"], TryReadVoidNumberProperty, ref body);
        command = new VoidNumberCommand(name, body.number, body.reason);
        return IsValidOrCreateProblem(
            isValid
                ? command.Validate()
                : "The body must be a JSON object with number, as it is printed or its id, and reason, a text.",
            out problem
        );
    }

    private static bool TryReadVoidNumberProperty(
        int index,
        in Utf8JsonReader reader,
        ref (string Number, string Reason) body
    )
    {
        if (index == 0 && JsonObjectReader.TryReadInteger(reader, out var id))
        {
            body.Number = id.ToString(CultureInfo.InvariantCulture);
            return true;
        }

        var isText = JsonObjectReader.TryReadString(reader, out var text);
        body = index == 0 ? (text ?? "", body.Reason) : (body.Number, text ?? "");
        return isText;
    }

    private static bool TryReadClosePeriodBody(
        string name,
        string period,
        ReadOnlySequence<byte> json,
        out ClosePeriodCommand command,
        out HttpProblem problem
    )
    {
        bool? closed = null;
        var isValid = JsonObjectReader.TryRead(json, ["closed"], TryReadBooleanProperty, ref closed) && closed.HasValue;
        command = new ClosePeriodCommand(name, period, closed ?? true);
        return IsValidOrCreateProblem(
            isValid ? command.Validate() : "The body must be a JSON object with closed, true or false.",
            out problem
        );
    }

    private static bool TryReadBooleanProperty(int index, in Utf8JsonReader reader, ref bool? flag)
    {
        flag = reader.TokenType switch
        {
            JsonTokenType.True => true,
            JsonTokenType.False => false,
            _ => null,
        };
        return flag.HasValue;
    }

    private static bool TryReadArchiveBody(
        string name,
        ReadOnlySequence<byte> json,
        out ArchiveNumbersCommand command,
        out HttpProblem problem
    )
    {
        command = new ArchiveNumbersCommand(name, "", ArchivedUpToLogPosition: 0);
        var isValid =
            JsonObjectReader.TryRead(json, ["position", "period"], TryReadArchiveProperty, ref command)
            && command.ArchivedUpToLogPosition > 0;
        return IsValidOrCreateProblem(
            isValid
                ? command.Validate()
                : $"The body must be a JSON object with position, the {LogPositionHeader} of the register that was archived, and at most period, the only one that was.",
            out problem
        );
    }

    private static bool TryReadArchiveProperty(int index, in Utf8JsonReader reader, ref ArchiveNumbersCommand command)
    {
        if (index == 0)
        {
            var isInteger = JsonObjectReader.TryReadInteger(reader, out var position) && position > 0;
            command = command with { ArchivedUpToLogPosition = isInteger ? (ulong)position : 0 };
            return isInteger;
        }

        var isText = JsonObjectReader.TryReadString(reader, out var period);
        command = command with { PeriodName = period ?? "" };
        return isText;
    }

    private static bool IsValidOrCreateProblem(string? error, out HttpProblem problem)
    {
        problem = error is null ? default : HttpProblem.Invalid(error);
        return error is null;
    }

    private static bool TryParseQuery(HttpContext context, out RegisterQuery query)
    {
        var parameters = context.Request.Query;
        query = new RegisterQuery(
            parameters["period"].ToString(),
            FormattedNumberOrId: parameters["number"].ToString()
        );
        foreach (var (bound, isFrom) in new[] { ("from", true), ("to", false) })
        {
            var text = parameters[bound].ToString();
            if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            {
                query = isFrom ? query with { FromId = id } : query with { ToId = id };
            }
            else if (PeriodRule.TryParseDate(text, out var date))
            {
                query = isFrom ? query with { FromDate = date } : query with { ToDate = date };
            }
            else if (text.Length > 0)
            {
                HttpProblem
                    .Invalid(
                        $"{bound} is {ClientInputText.QuoteAndTruncate(text)}; allowed: an id such as 17, or a date such as 2026-12-31."
                    )
                    .Write(context.Response);
                return false;
            }
        }

        return true;
    }

    private sealed record RegisterPageResult(CommandStatus Status, RegisterPage? Page);

    private sealed record RegisterPageSource(
        RegisterPage FirstPage,
        Func<RegisterPage, Task<RegisterPageResult?>> ReadNextPage
    );
}
