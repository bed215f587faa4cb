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
internal sealed class NextRoute(MemberFace face)
{
    private const int MaxAnswerBytes = 384; // Of ids: 200 characters of name, two numbers of 19 digits, a time stamp of 24, and what is between.

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapPost("/v1/sequences/{name}/next", AnswerAsync)
            .NeedsRight(Right.Take)
            .As(
                AnswerAsync,
                "sequences",
                "nextIds",
                "The next ids of a sequence, all or none; each id once, also when members fail.",
                Describe.InPath("name", Schemas.Name, "The sequence."),
                Describe.InQuery("count", Schemas.Count, "How many ids."),
                Describe.InQuery(
                    "create",
                    Schemas.Flag(true),
                    "Whether an unknown sequence is created, with start 1 and step 1."
                ),
                Describe.InQuery(
                    "date",
                    Schemas.Date,
                    "What the document is dated, for a sequence with a format: its period gives the number. The date of the answer is what it must bear."
                ),
                Describe.InHeader(
                    DeclaredParameters.KeyHeader,
                    Schemas.Key,
                    "With a key, the same request is executed once and answered the same until the key expires."
                ),
                Describe.InSession(),
                Describe.Body(Schemas.NextBody),
                Describe.Answers(
                    200,
                    "The ids from first to last, one step apart; and of a sequence with a format the text and the date.",
                    Schemas.Ids
                ),
                Describe.Refuses(400, 404, 409, 413, 415, 422, 503, 504)
            );

    private async Task AnswerAsync(HttpContext context)
    {
        var (json, refusal) = await RequestBody.ReadJsonAsync(context.Request, face.MaxBodyBytes);
        if (refusal is { } refused)
        {
            refused.Write(context.Response);
        }
        else if (
            !NextBody.TryRead(json, out var body, out var problem)
            || !TryParse(context.Request, body, out var command, out var session, out problem)
        )
        {
            problem.Write(context.Response);
        }
        else if (await face.SubmitAsync(context, command, session) is { } result)
        {
            if (result.Form is { } form)
            {
                Write(context.Response, ((IssueCommand)command).Name, result, form);
            }
            else
            {
                Write(context.Response, (NextCommand)command, result);
            }
        }
    }

    private static bool TryParse(
        HttpRequest request,
        in NextBody body,
        out Command command,
        out SessionPlace? session,
        out Problem problem
    )
    {
        command = null!;
        var query = request.QueryString.HasValue ? request.Query : QueryCollection.Empty;
        if (
            !SessionHeaders.TryRead(request.Headers, out session, out problem)
            || !NextBody.TryJoin("count", "the query", query["count"], body.Count, out var counts, out problem)
            || !NextBody.TryJoin("create", "the query", query["create"], body.Create, out var creates, out problem)
            || !NextBody.TryJoin("date", "the query", query["date"], body.Date, out var dates, out problem)
            || !NextBody.TryJoin(
                "key",
                $"the header {DeclaredParameters.KeyHeader}",
                request.Headers[DeclaredParameters.KeyHeader],
                body.Key,
                out var keys,
                out problem
            )
        )
        {
            return false;
        }

        if (!TryCount(counts, out var count))
        {
            problem = Problem.Invalid(
                $"count is {Quoted.Text(counts)}; allowed: a whole number from 1 to {SequenceRules.MaxCount}."
            );
            return false;
        }

        if (!TryFlag(creates, fallback: true, out var create))
        {
            problem = Problem.Invalid($"create is {Quoted.Text(creates)}; allowed: true or false.");
            return false;
        }

        var (name, key) = ((string)request.RouteValues["name"]!, keys.Count == 0 ? null : keys.ToString());
        if (dates.Count == 0)
        {
            command = new NextCommand(name, count, create, key);
        }
        else if (PeriodRule.TryReadDate(dates, out var date))
        {
            command = new IssueCommand(name, date, count, key);
        }
        else
        {
            problem = Problem.Invalid($"date is {Quoted.Text(dates)}; allowed: a day that exists, such as 2026-12-31.");
            return false;
        }

        if ((keys.Count > 1 ? $"{DeclaredParameters.KeyHeader} must be given once." : command.Check()) is { } wrong)
        {
            problem = Problem.Invalid(wrong);
            return false;
        }

        return true;
    }

    private static bool TryCount(StringValues text, out int count)
    {
        count = 1;
        return text.Count == 0
            || (
                int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count)
                && SequenceRules.CheckCount(count) is null
            );
    }

    internal static bool TryFlag(StringValues text, bool fallback, out bool flag)
    {
        flag = text.Count == 0 ? fallback : text == "true";
        return text.Count == 0 || text == "true" || text == "false";
    }

    private static void Write(HttpResponse response, string name, CommandResult result, PrintedForm form) =>
        Json.Write(response, writer =>
        {
            writer.WriteString("name", name);
            writer.WriteNumber("first", result.First);
            writer.WriteNumber("last", result.Last);
            writer.WriteString("text", form.TextOf(result.First));
            if (result.Last > result.First)
            {
                writer.WriteStartArray("texts");
                foreach (var text in form.TextsOf(result.First, result.Last))
                {
                    writer.WriteStringValue(text);
                }

                writer.WriteEndArray();
            }

            writer.WriteString("date", form.DateText);
            if (result.KeyExpiresMs > 0)
            {
                writer.WriteString("keyExpires", UnixTime.ToText(result.KeyExpiresMs));
            }
        });

    private static void Write(HttpResponse response, NextCommand command, in CommandResult result)
    {
        var bytes = response.BodyWriter.GetSpan(MaxAnswerBytes);
        var at = Put(bytes, 0, "{\"name\":\""u8);
        at += Encoding.ASCII.GetBytes(command.Name, bytes[at..]);
        at = PutNumber(bytes, Put(bytes, at, "\",\"first\":"u8), result.First);
        at = PutNumber(bytes, Put(bytes, at, ",\"last\":"u8), result.Last);
        if (command.Key is not null)
        {
            at = PutTime(bytes, Put(bytes, at, ",\"keyExpires\":\""u8), result.KeyExpiresMs);
            at = Put(bytes, at, "\""u8);
        }

        at = Put(bytes, at, "}"u8);
        response.ContentType = Json.ContentType;
        response.ContentLength = at;
        response.BodyWriter.Advance(at);
    }

    private static int Put(Span<byte> bytes, int at, ReadOnlySpan<byte> text)
    {
        text.CopyTo(bytes[at..]);
        return at + text.Length;
    }

    private static int PutNumber(Span<byte> bytes, int at, long number)
    {
        Utf8Formatter.TryFormat(number, bytes[at..], out var written);
        return at + written;
    }

    private static int PutTime(Span<byte> bytes, int at, long unixMs)
    {
        UnixTime.ToUtc(unixMs).TryFormat(bytes[at..], out var written, UnixTime.Format, CultureInfo.InvariantCulture);
        return at + written;
    }
}
