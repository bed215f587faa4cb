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
internal sealed class RegisterRoutes(MemberFace face)
{
    private const string Csv = "text/csv";

    /// <summary>Where in the order a register was read: an archive says it when it has the numbers removed.</summary>
    private const string PositionHeader = "Ordo-Position";

    /// <summary>
    /// A long register is read and sent in pages: one holds up the member for a fraction of a millisecond.
    /// </summary>
    private const int PageRows = 500;

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = Describe.InPath("name", Schemas.Name, "The sequence; it has a format.");
        routes
            .MapGet("/v1/sequences/{name}/register", ReadAsync)
            .As(
                ReadAsync,
                "sequences",
                "readRegister",
                "Every number with its date, time and key, and whether it is void and why; all as they were at one position.",
                name,
                Describe.InQuery("period", Schemas.Text, "Only those of one period, such as 2026."),
                Describe.InQuery("from", Schemas.Text, "From this id on, or from this date on."),
                Describe.InQuery("to", Schemas.Text, "Up to this id, or to this date."),
                Describe.InQuery(
                    "number",
                    Schemas.Text,
                    "Only this one: as it is printed, or its id where only one period has given it."
                ),
                Describe.InReadLevel(),
                Describe.Answers(
                    200,
                    "The numbers. The header Ordo-Position says where in the order they were read.",
                    Schemas.Register
                ),
                Describe.OrAs(
                    200,
                    Csv,
                    Schemas.Text,
                    "As text/csv: a line each, below one with the names of the columns."
                ),
                Describe.Refuses(400, 404, 409, 503)
            );
        routes
            .MapPost("/v1/sequences/{name}/void", VoidAsync)
            .NeedsRight(Right.Take)
            .As(
                VoidAsync,
                "sequences",
                "voidNumber",
                "Marks a number that never became a document. It is never given again, not to its key either.",
                name,
                Describe.InSession(),
                Describe.Body(Schemas.VoidBody),
                Describe.Answers(200, "The number is void.", Schemas.Void),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPut("/v1/sequences/{name}/periods/{period}", CloseAsync)
            .As(
                CloseAsync,
                "sequences",
                "closePeriod",
                "Closes a period, in which no number is given any more, or opens it again.",
                name,
                Describe.InPath("period", Schemas.Text, "Such as 2026, 2026-12 or 2026-12-31."),
                Describe.InSession(),
                Describe.Body(Schemas.PeriodBody),
                Describe.Answers(204, "It is closed, or open."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPost("/v1/sequences/{name}/archive", ArchiveAsync)
            .As(
                ArchiveAsync,
                "sequences",
                "archiveNumbers",
                "Removes numbers from the register that were read before and are kept elsewhere now. None goes when one was voided since.",
                name,
                Describe.Body(Schemas.ArchiveBody),
                Describe.Answers(200, "How many numbers were removed.", Schemas.Archived),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task ReadAsync(HttpContext context)
    {
        if (!SequenceRoutes.TryName(context, out var name) || !TryQuery(context, out var query))
        {
            return;
        }

        if (await face.ReadAsync(context, state => Page(state, name, query, default)) is not { } first)
        {
            return;
        }

        if (first.Page is null)
        {
            CommandProblem.OfRegister(CommandResult.Of(first.Status), name, query.Number).Write(context.Response);
            return;
        }

        context.Response.Headers[PositionHeader] = $"{first.Page.Next.Position}";
        var pages = new Pages(first.Page, before =>
            face.ReadOnAsync(context, state => Page(state, name, query, before.Next))
        );
        await (
            context.Request.Headers.Accept.ToString().Contains(Csv, StringComparison.OrdinalIgnoreCase)
                ? WriteCsvAsync(context, pages)
                : WriteJsonAsync(context, pages)
        );
    }

    private static Found Page(OrdoState state, string name, RegisterQuery query, RegisterPlace from)
    {
        var (status, page) = state.Registers.Read(name, query, from, state.Position, PageRows);
        return new Found(status, page);
    }

    private static async Task WriteCsvAsync(HttpContext context, Pages pages)
    {
        var output = context.Response.BodyWriter;
        context.Response.ContentType = Csv + "; charset=utf-8";
        Encoding.UTF8.GetBytes(RegisterJson.Columns, output);
        await WriteAsync(
            context,
            pages,
            number => Encoding.UTF8.GetBytes(RegisterJson.Line(number), output),
            static () => { }
        );
    }

    private static async Task WriteJsonAsync(HttpContext context, Pages pages)
    {
        context.Response.ContentType = Json.ContentType;
        using var writer = new Utf8JsonWriter(context.Response.BodyWriter, Json.Options);
        writer.WriteStartObject();
        writer.WriteStartArray("numbers");
        if (await WriteAsync(context, pages, number => RegisterJson.Write(writer, number), writer.Flush))
        {
            writer.WriteEndArray();
            writer.WriteEndObject();
            writer.Flush();
        }
    }

    /// <summary>Writes a page, sends it, and only then reads the next one. False when the answer was cut off.</summary>
    private static async Task<bool> WriteAsync(HttpContext context, Pages pages, Action<NumberView> write, Action flush)
    {
        var page = pages.First;
        while (true)
        {
            foreach (var number in page.Numbers)
            {
                write(number);
            }

            if (page.IsLast)
            {
                return true;
            }

            flush();
            if (!await SlowReaders.SendAsync(context, TimeProvider.System) || await pages.Next(page) is not { } next)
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

    private async Task VoidAsync(HttpContext context)
    {
        if (
            SequenceRoutes.TryName(context, out var name)
            && await face.SubmitAsync<VoidNumberCommand>(context, name, TryReadVoid) is { } result
        )
        {
            Json.Write(context.Response, writer =>
            {
                writer.WriteString("name", name);
                writer.WriteString("number", result.Form!.TextOf(result.First));
                writer.WriteNumber("id", result.First);
            });
        }
    }

    private async Task CloseAsync(HttpContext context)
    {
        if (
            SequenceRoutes.TryName(context, out var name)
            && await face.SubmitAsync<ClosePeriodCommand>(
                context,
                name,
                (string of, ReadOnlySequence<byte> json, out ClosePeriodCommand command, out Problem problem) =>
                    TryReadClose(of, (string)context.Request.RouteValues["period"]!, json, out command, out problem)
            )
                is not null
        )
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private async Task ArchiveAsync(HttpContext context)
    {
        if (
            SequenceRoutes.TryName(context, out var name)
            && await face.SubmitAsync<ArchiveCommand>(context, name, TryReadArchive) is { } result
        )
        {
            Json.Write(context.Response, writer => writer.WriteNumber("removed", result.Last));
        }
    }

    private static bool TryReadVoid(
        string name,
        ReadOnlySequence<byte> json,
        out VoidNumberCommand command,
        out Problem problem
    )
    {
        var (number, reason) = ("", "");
        var taken = (number, reason);
        var isGood = JsonObject.TryRead(json, ["number", "reason"], TryTakeVoid, ref taken);
        command = new VoidNumberCommand(name, taken.number, taken.reason);
        return IsAllowed(
            isGood
                ? command.Check()
                : "The body must be a JSON object with number, as it is printed or its id, and reason, a text.",
            out problem
        );
    }

    private static bool TryTakeVoid(int name, in Utf8JsonReader reader, ref (string Number, string Reason) taken)
    {
        if (name == 0 && JsonObject.TryWhole(reader, out var id))
        {
            taken.Number = id.ToString(CultureInfo.InvariantCulture);
            return true;
        }

        var isText = JsonObject.TryText(reader, out var text);
        taken = name == 0 ? (text ?? "", taken.Reason) : (taken.Number, text ?? "");
        return isText;
    }

    private static bool TryReadClose(
        string name,
        string period,
        ReadOnlySequence<byte> json,
        out ClosePeriodCommand command,
        out Problem problem
    )
    {
        bool? closed = null;
        var isGood = JsonObject.TryRead(json, ["closed"], TryTakeFlag, ref closed) && closed.HasValue;
        command = new ClosePeriodCommand(name, period, closed ?? true);
        return IsAllowed(
            isGood ? command.Check() : "The body must be a JSON object with closed, true or false.",
            out problem
        );
    }

    private static bool TryTakeFlag(int name, in Utf8JsonReader reader, ref bool? flag)
    {
        flag = reader.TokenType switch
        {
            JsonTokenType.True => true,
            JsonTokenType.False => false,
            _ => null,
        };
        return flag.HasValue;
    }

    private static bool TryReadArchive(
        string name,
        ReadOnlySequence<byte> json,
        out ArchiveCommand command,
        out Problem problem
    )
    {
        command = new ArchiveCommand(name, "", Position: 0);
        var isGood =
            JsonObject.TryRead(json, ["position", "period"], TryTakeArchive, ref command) && command.Position > 0;
        return IsAllowed(
            isGood
                ? command.Check()
                : $"The body must be a JSON object with position, the {PositionHeader} of the register that was archived, and at most period, the only one that was.",
            out problem
        );
    }

    private static bool TryTakeArchive(int name, in Utf8JsonReader reader, ref ArchiveCommand command)
    {
        if (name == 0)
        {
            var isWhole = JsonObject.TryWhole(reader, out var position) && position > 0;
            command = command with { Position = isWhole ? (ulong)position : 0 };
            return isWhole;
        }

        var isText = JsonObject.TryText(reader, out var period);
        command = command with { Period = period ?? "" };
        return isText;
    }

    private static bool IsAllowed(string? wrong, out Problem problem)
    {
        problem = wrong is null ? default : Problem.Invalid(wrong);
        return wrong is null;
    }

    private static bool TryQuery(HttpContext context, out RegisterQuery query)
    {
        var asked = context.Request.Query;
        query = new RegisterQuery(asked["period"].ToString(), Number: asked["number"].ToString());
        foreach (var (bound, isFrom) in new[] { ("from", true), ("to", false) })
        {
            var text = asked[bound].ToString();
            if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            {
                query = isFrom ? query with { FromId = id } : query with { ToId = id };
            }
            else if (PeriodRule.TryReadDate(text, out var date))
            {
                query = isFrom ? query with { FromDate = date } : query with { ToDate = date };
            }
            else if (text.Length > 0)
            {
                Problem
                    .Invalid(
                        $"{bound} is {Quoted.Text(text)}; allowed: an id such as 17, or a date such as 2026-12-31."
                    )
                    .Write(context.Response);
                return false;
            }
        }

        return true;
    }

    private sealed record Found(CommandStatus Status, RegisterPage? Page);

    private sealed record Pages(RegisterPage First, Func<RegisterPage, Task<Found?>> Next);
}
