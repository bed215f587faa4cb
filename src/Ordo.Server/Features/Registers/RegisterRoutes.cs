using System.Text;
using Ordo.Protocol.V1;
using Ordo.Server.Http;
using Ordo.Server.Json;
using Ordo.StateMachine;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of registers.</summary>
internal static class RegisterRoutes
{
    private const string CsvContentType = "text/csv";
    private const string NextAfterHeader = "Ordo-Next-After";

    public static IEnumerable<RestRoute> All =>
        [
            new(Get, "/v1/sequences/{name}/register", RegisterOperations.ListEntries, ListEntriesAsync)
            {
                Description =
                    "With `Accept: text/csv`, the response is CSV. "
                    + $"The header {NextAfterHeader} has `nextAfter`, percent-encoded, and `limit` can be at most "
                    + $"{RegisterOperations.MaxSinglePartLimit}. "
                    + "For Excel, `bom` adds a UTF-8 byte order mark and `semicolons` replaces the commas. "
                    + "Both imply CSV.",
                Flags = ["bom", "semicolons"],
                ResponseContentTypes = [ApiJson.ContentType, CsvContentType],
            },
            Route(Post, "/v1/sequences/{name}/register/parse", RegisterOperations.ParseNumberFile) with
            {
                MaxJsonBytes = Protocol.ProtocolLimits.MaxRequestBytes,
            },
            Route(Get, "/v1/sequences/{name}/preview", RegisterOperations.Preview),
            Route(Post, "/v1/sequences/{name}/void", RegisterOperations.Void),
            Route(Get, "/v1/sequences/{name}/periods/{period}", RegisterOperations.GetPeriod),
            Route(Post, "/v1/sequences/{name}/periods/{period}/close", RegisterOperations.ClosePeriod),
            Route(Post, "/v1/sequences/{name}/periods/{period}/reopen", RegisterOperations.ReopenPeriod),
            Route(Post, "/v1/sequences/{name}/trim", RegisterOperations.Trim),
        ];

    private static Task ListEntriesAsync(RestCall call)
    {
        var csv = new RegisterCsvFormat(
            UsesSemicolons: call.HasFlag("semicolons"),
            HasByteOrderMark: call.HasFlag("bom")
        );
        var accepted = call.Context.Request.Headers.Accept.ToString();

        // A generated client lists both types, but can parse only JSON.
        var wantsCsv =
            accepted.Contains(CsvContentType, StringComparison.OrdinalIgnoreCase)
            && !accepted.Contains(ApiJson.ContentType, StringComparison.OrdinalIgnoreCase);
        return wantsCsv || csv.UsesSemicolons || csv.HasByteOrderMark ? SendCsvAsync(call, csv) : SendJsonAsync(call);
    }

    /// <summary>Joins all parts into one object, without holding more than one of them.</summary>
    private static async Task SendJsonAsync(RestCall call)
    {
        var fields = ListEntriesResponse.Descriptor.Fields;
        var lastPart = new ListEntriesResponse();
        using var writer = new ApiJsonWriter(
            call.Response.BodyWriter,
            RequestBinder.GetInt64Form(call.Context.Request)
        );
        if (await call.SendPartsAsync(call.Stream(RegisterOperations.ListEntries), Start, Write))
        {
            writer.Json.WriteEndArray();
            writer.WriteField(lastPart, fields[ListEntriesResponse.NextAfterFieldNumber]);
            writer.Json.WriteEndObject();
        }

        void Start(ListEntriesResponse _)
        {
            call.Response.ContentType = ApiJson.ContentType;
            writer.Json.WriteStartObject();
            writer.Json.WriteStartArray(fields[ListEntriesResponse.EntriesFieldNumber].JsonName);
        }

        void Write(ListEntriesResponse part)
        {
            foreach (var entry in part.Entries)
            {
                writer.WriteValue(entry);
            }

            writer.Json.Flush();
            lastPart = part;
        }
    }

    private static Task<bool> SendCsvAsync(RestCall call, RegisterCsvFormat csv)
    {
        // The headers are sent with the first part, but only the last part says whether more entries follow.
        var limit = call.GetRequest<ListEntriesRequest>().Limit;
        if (limit > RegisterOperations.MaxSinglePartLimit)
        {
            throw BindingException.InvalidValue(
                "limit",
                $"{limit}",
                $"at most {RegisterOperations.MaxSinglePartLimit} for CSV, or omit it to export all entries"
            );
        }

        return call.SendPartsAsync(call.Stream(RegisterOperations.ListEntries), Start, Write);

        void Start(ListEntriesResponse first)
        {
            call.Response.Headers[NextAfterHeader] = first.HasNextAfter ? Uri.EscapeDataString(first.NextAfter) : null;
            call.Response.ContentType = $"{CsvContentType}; charset=utf-8";
            Encoding.UTF8.GetBytes(csv.Header, call.Response.BodyWriter);
        }

        void Write(ListEntriesResponse part)
        {
            foreach (var entry in part.Entries)
            {
                Encoding.UTF8.GetBytes(csv.FormatLine(RegisterCsv.ToFields(entry)), call.Response.BodyWriter);
            }
        }
    }
}
