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
/// <param name="readPage">Up to so many behind a name.</param>
internal sealed class PagedListEndpoint<T>(
    HttpFrontEnd frontEnd,
    string kind,
    Func<OrdoState, string, int, IReadOnlyList<T>> readPage,
    Func<T, string> getName,
    Action<Utf8JsonWriter, T> writeItem
)
{
    /// <summary>
    /// A long list is read and sent in pages of so many rows: one holds up the member for a fraction of a millisecond.
    /// </summary>
    private const int PageSize = 500;

    public async Task HandleAsync(HttpContext context)
    {
        var query = context.Request.Query;
        if (!TryParseLimit(query["limit"], out var limit))
        {
            HttpProblem
                .Invalid(
                    $"limit is {ClientInputText.QuoteAndTruncate(query["limit"])}; allowed: a whole number from 1 to {long.MaxValue}."
                )
                .Write(context.Response);
            return;
        }

        var after = query["after"].ToString();
        if (after.Length > 0 && ResourceNameRules.Validate(after, kind) is { } error)
        {
            HttpProblem.Invalid($"after is {ClientInputText.QuoteAndTruncate(after)}: {error}").Write(context.Response);
        }
        else if (
            await frontEnd.ReadStateOrWriteProblemAsync(context, state =>
                readPage(state, after, Math.Min(limit, PageSize))
            ) is
            { } page
        )
        {
            await StreamAllPagesAsync(context, page, limit);
        }
    }

    /// <summary>Reads how many are wanted: all when it is not said.</summary>
    internal static bool TryParseLimit(StringValues text, out int limit)
    {
        var number = (long)int.MaxValue;
        var isValid =
            text.Count == 0
            || (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number > 0);
        limit = (int)Math.Min(number, int.MaxValue); // There are never that many.
        return isValid;
    }

    /// <summary>
    /// Writes a page, sends it, and only then reads the next one: a slow reader has no more than one page here.
    /// </summary>
    private async Task StreamAllPagesAsync(HttpContext context, IReadOnlyList<T> page, int limit)
    {
        context.Response.ContentType = JsonResponse.ContentType;
        using var writer = new Utf8JsonWriter(context.Response.BodyWriter, JsonResponse.WriterOptions);
        writer.WriteStartObject();
        writer.WriteStartArray($"{kind}s");
        WriteRows(writer, page);
        while (page.Count == PageSize && (limit -= PageSize) > 0)
        {
            var (lastName, pageSize) = (getName(page[^1]), Math.Min(limit, PageSize));
            page = [];
            writer.Flush();
            if (
                !await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, TimeProvider.System)
                || await frontEnd.ReadLocalStateOrAbortAsync(context, state => readPage(state, lastName, pageSize))
                    is not { } next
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
        foreach (var item in page)
        {
            writer.WriteStartObject();
            writeItem(writer, item);
            writer.WriteEndObject();
        }
    }
}
