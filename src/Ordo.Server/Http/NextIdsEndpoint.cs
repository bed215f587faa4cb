using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Primitives;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>POST /v1/sequences/{name}/next</c>: the next ids, on the hot path, which parses by hand and writes bytes.
/// </summary>
internal sealed class NextIdsEndpoint(HttpFrontEnd frontEnd)
{
    private const int MaxIdsResponseBytes = 384; // Of ids: 200 characters of name, two numbers of 19 digits, a time stamp of 24, and what is between.

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapPost("/v1/sequences/{name}/next", HandleAsync)
            .RequirePermission(Permission.Write)
            .WithApiDocsAndValidation(
                HandleAsync,
                "sequences",
                "nextIds",
                "The next ids of a sequence, all or none; each id once, also when members fail.",
                ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The sequence."),
                ApiDocs.QueryParameter("count", OpenApiSchemas.IdCount, "How many ids."),
                ApiDocs.QueryParameter(
                    "create",
                    OpenApiSchemas.BooleanWithDefault(true),
                    "Whether an unknown sequence is created, with start 1 and step 1."
                ),
                ApiDocs.QueryParameter(
                    "date",
                    OpenApiSchemas.Date,
                    "What the document is dated, for a sequence with a format: its period gives the number. The date of the answer is what it must bear."
                ),
                ApiDocs.HeaderParameter(
                    RequestParameterValidator.IdempotencyKeyHeader,
                    OpenApiSchemas.IdempotencyKey,
                    "With a key, the same request is executed once and answered the same until the key expires."
                ),
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.NextIdsRequest),
                ApiDocs.DescribeResponse(
                    200,
                    "The ids from first to last, one step apart; and of a sequence with a format the text and the date.",
                    OpenApiSchemas.NextIdsResponse
                ),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 422, 503, 504)
            );

    private async Task HandleAsync(HttpContext context)
    {
        var (json, rejection) = await RequestBody.ReadJsonAsync(context.Request, frontEnd.MaxRequestBodyBytes);
        if (rejection is { } bodyProblem)
        {
            bodyProblem.Write(context.Response);
        }
        else if (
            !NextIdsRequestBody.TryRead(json, out var body, out var problem)
            || !TryParseRequest(context.Request, body, out var command, out var session, out problem)
        )
        {
            problem.Write(context.Response);
        }
        else if (await frontEnd.SubmitOrWriteProblemAsync(context, command, session) is { } result)
        {
            if (result.NumberTemplate is { } form)
            {
                WriteFormattedNumbers(context.Response, ((IssueNumbersCommand)command).RegisterName, result, form);
            }
            else
            {
                WriteIds(context.Response, (NextIdsCommand)command, result);
            }
        }
    }

    private static bool TryParseRequest(
        HttpRequest request,
        in NextIdsRequestBody body,
        out Command command,
        out SessionRequestId? session,
        out HttpProblem problem
    )
    {
        command = null!;
        var query = request.QueryString.HasValue ? request.Query : QueryCollection.Empty;
        if (
            !SessionHeaders.TryRead(request.Headers, out session, out problem)
            || !NextIdsRequestBody.TryMergeWithQueryOrHeaderValue(
                "count",
                "the query",
                query["count"],
                body.Count,
                out var countValues,
                out problem
            )
            || !NextIdsRequestBody.TryMergeWithQueryOrHeaderValue(
                "create",
                "the query",
                query["create"],
                body.Create,
                out var createValues,
                out problem
            )
            || !NextIdsRequestBody.TryMergeWithQueryOrHeaderValue(
                "date",
                "the query",
                query["date"],
                body.Date,
                out var dateValues,
                out problem
            )
            || !NextIdsRequestBody.TryMergeWithQueryOrHeaderValue(
                "key",
                $"the header {RequestParameterValidator.IdempotencyKeyHeader}",
                request.Headers[RequestParameterValidator.IdempotencyKeyHeader],
                body.Key,
                out var keys,
                out problem
            )
        )
        {
            return false;
        }

        if (!TryParseCount(countValues, out var count))
        {
            problem = HttpProblem.Invalid(
                $"count is {ClientInputText.QuoteAndTruncate(countValues)}; allowed: a whole number from 1 to {SequenceRules.MaxIdsPerCommand}."
            );
            return false;
        }

        if (!TryParseBoolean(createValues, defaultValue: true, out var create))
        {
            problem = HttpProblem.Invalid(
                $"create is {ClientInputText.QuoteAndTruncate(createValues)}; allowed: true or false."
            );
            return false;
        }

        var (name, key) = ((string)request.RouteValues["name"]!, keys.Count == 0 ? null : keys.ToString());
        if (dateValues.Count == 0)
        {
            command = new NextIdsCommand(name, count, create, key);
        }
        else if (PeriodRule.TryParseDate(dateValues, out var date))
        {
            command = new IssueNumbersCommand(name, date, count, key);
        }
        else
        {
            problem = HttpProblem.Invalid(
                $"date is {ClientInputText.QuoteAndTruncate(dateValues)}; allowed: a day that exists, such as 2026-12-31."
            );
            return false;
        }

        if (
            (
                keys.Count > 1
                    ? $"{RequestParameterValidator.IdempotencyKeyHeader} must be given once."
                    : command.Validate()
            ) is
            { } error
        )
        {
            problem = HttpProblem.Invalid(error);
            return false;
        }

        return true;
    }

    private static bool TryParseCount(StringValues text, out int count)
    {
        count = 1;
        return text.Count == 0
            || (
                int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count)
                && SequenceRules.ValidateIdCount(count) is null
            );
    }

    internal static bool TryParseBoolean(StringValues text, bool defaultValue, out bool flag)
    {
        flag = text.Count == 0 ? defaultValue : text == "true";
        return text.Count == 0 || text == "true" || text == "false";
    }

    private static void WriteFormattedNumbers(
        HttpResponse response,
        string name,
        CommandResult result,
        NumberTemplate form
    ) => JsonResponse.Write(response, writer =>
        {
            writer.WriteString("name", name);
            writer.WriteNumber("first", result.FirstIdOrOffset);
            writer.WriteNumber("last", result.LastIdOrOffset);
            writer.WriteString("text", form.Format(result.FirstIdOrOffset));
            if (result.LastIdOrOffset > result.FirstIdOrOffset)
            {
                writer.WriteStartArray("texts");
                foreach (var text in form.FormatRange(result.FirstIdOrOffset, result.LastIdOrOffset))
                {
                    writer.WriteStringValue(text);
                }

                writer.WriteEndArray();
            }

            writer.WriteString("date", form.DocumentDateText);
            if (result.IdempotencyKeyExpiresAtMs > 0)
            {
                writer.WriteString("keyExpires", UnixTime.ToIsoString(result.IdempotencyKeyExpiresAtMs));
            }
        });

    private static void WriteIds(HttpResponse response, NextIdsCommand command, in CommandResult result)
    {
        var bytes = response.BodyWriter.GetSpan(MaxIdsResponseBytes);
        var position = WriteBytes(bytes, 0, "{\"name\":\""u8);
        position += Encoding.ASCII.GetBytes(command.Name, bytes[position..]);
        position = WriteNumber(bytes, WriteBytes(bytes, position, "\",\"first\":"u8), result.FirstIdOrOffset);
        position = WriteNumber(bytes, WriteBytes(bytes, position, ",\"last\":"u8), result.LastIdOrOffset);
        if (command.IdempotencyKey is not null)
        {
            position = WriteTime(
                bytes,
                WriteBytes(bytes, position, ",\"keyExpires\":\""u8),
                result.IdempotencyKeyExpiresAtMs
            );
            position = WriteBytes(bytes, position, "\""u8);
        }

        position = WriteBytes(bytes, position, "}"u8);
        response.ContentType = JsonResponse.ContentType;
        response.ContentLength = position;
        response.BodyWriter.Advance(position);
    }

    private static int WriteBytes(Span<byte> bytes, int position, ReadOnlySpan<byte> text)
    {
        text.CopyTo(bytes[position..]);
        return position + text.Length;
    }

    private static int WriteNumber(Span<byte> bytes, int position, long number)
    {
        Utf8Formatter.TryFormat(number, bytes[position..], out var written);
        return position + written;
    }

    private static int WriteTime(Span<byte> bytes, int position, long unixMs)
    {
        UnixTime
            .ToUtc(unixMs)
            .TryFormat(bytes[position..], out var written, UnixTime.IsoFormatPattern, CultureInfo.InvariantCulture);
        return position + written;
    }
}
