using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// Answers with all that there is of a kind, in ordinal order of the names, such as <c>GET /v1/sequences</c>.
/// </summary>
/// <param name="kind">What each one is, in one word.</param>
/// <param name="read">Up to so many behind a name.</param>
internal sealed class NamedList<T>(
    MemberFace face,
    string kind,
    Func<OrdoState, string, int, IReadOnlyList<T>> read,
    Func<T, string> nameOf,
    Action<Utf8JsonWriter, T> write
)
{
    /// <summary>
    /// A long list is read and sent in pages of so many rows: one holds up the member for a fraction of a millisecond.
    /// </summary>
    private const int PageRows = 500;

    public async Task AnswerAsync(HttpContext context)
    {
        var query = context.Request.Query;
        if (!TryLimit(query["limit"], out var limit))
        {
            Problem
                .Invalid($"limit is {Quoted.Text(query["limit"])}; allowed: a whole number from 1 to {long.MaxValue}.")
                .Write(context.Response);
            return;
        }

        var after = query["after"].ToString();
        if (after.Length > 0 && SequenceName.Check(after, kind) is { } wrong)
        {
            Problem.Invalid($"after is {Quoted.Text(after)}: {wrong}").Write(context.Response);
        }
        else if (await face.ReadAsync(context, state => read(state, after, Math.Min(limit, PageRows))) is { } page)
        {
            await WriteAsync(context, page, limit);
        }
    }

    /// <summary>Reads how many are wanted: all when it is not said.</summary>
    internal static bool TryLimit(StringValues text, out int limit)
    {
        var number = (long)int.MaxValue;
        var isGood =
            text.Count == 0
            || (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number > 0);
        limit = (int)Math.Min(number, int.MaxValue); // There are never that many.
        return isGood;
    }

    /// <summary>
    /// Writes a page, sends it, and only then reads the next one: a slow reader has no more than one page here.
    /// </summary>
    private async Task WriteAsync(HttpContext context, IReadOnlyList<T> page, int limit)
    {
        context.Response.ContentType = Json.ContentType;
        using var writer = new Utf8JsonWriter(context.Response.BodyWriter, Json.Options);
        writer.WriteStartObject();
        writer.WriteStartArray($"{kind}s");
        WriteRows(writer, page);
        while (page.Count == PageRows && (limit -= PageRows) > 0)
        {
            var (last, most) = (nameOf(page[^1]), Math.Min(limit, PageRows));
            page = [];
            writer.Flush();
            if (
                !await SlowReaders.SendAsync(context, TimeProvider.System)
                || await face.ReadOnAsync(context, state => read(state, last, most)) is not { } next
            )
            {
                return;
            }

            WriteRows(writer, page = next);
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
        writer.Flush();
    }

    private void WriteRows(Utf8JsonWriter writer, IReadOnlyList<T> page)
    {
        foreach (var each in page)
        {
            writer.WriteStartObject();
            write(writer, each);
            writer.WriteEndObject();
        }
    }
}
