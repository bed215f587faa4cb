using System.Text;
using Google.Protobuf;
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
            new(Post, "/v1/sequences/{name}/register/check", RegisterOperations.CheckNumbers, CheckNumbersAsync)
            {
                Description =
                    $"The request body is the file, of up to {UploadedFileCheck.MaxFileMebibytes} MiB. "
                    + "With `Accept: text/csv`, the response is the list of differences. "
                    + "For Excel, `bom` adds a UTF-8 byte order mark and `semicolons` replaces the commas. "
                    + "Both imply CSV.",
                HasRawBody = true,
                OmittedFields = ["file"],
                Flags = ["bom", "semicolons"],
                ResponseContentTypes = [ApiJson.ContentType, CsvContentType],
            },
            Route(Get, "/v1/sequences/{name}/preview", RegisterOperations.Preview),
            Route(Post, "/v1/sequences/{name}/void", RegisterOperations.Void),
            Route(Get, "/v1/sequences/{name}/periods/{period}", RegisterOperations.GetPeriod),
            Route(Get, "/v1/sequences/{name}/periods/{period}/report", RegisterOperations.GetReport),
            Route(Post, "/v1/sequences/{name}/periods/{period}/close", RegisterOperations.ClosePeriod),
            Route(Post, "/v1/sequences/{name}/periods/{period}/reopen", RegisterOperations.ReopenPeriod),
            Route(Post, "/v1/sequences/{name}/close", RegisterOperations.ClosePeriods),
            Route(Post, "/v1/sequences/{name}/trim", RegisterOperations.Trim),
        ];

    private static Task ListEntriesAsync(RestCall call) =>
        GetCsvFormat(call) is { } csv ? SendCsvAsync(call, csv) : SendJsonAsync(call);

    private static async Task CheckNumbersAsync(RestCall call)
    {
        var file = await RequestBody.ReadAsync(call.Context.Request, UploadedFileCheck.MaxFileMebibytes * 1024 * 1024);
        call.GetRequest<CheckNumbersRequest>().File = UnsafeByteOperations.UnsafeWrap(file);
        var result = await call.ExecuteAsync(RegisterOperations.CheckNumbers);
        if (result.IsError)
        {
            call.Response.WriteProblem(result.Error);
        }
        else if (GetCsvFormat(call) is { } csv)
        {
            call.Response.ContentType = $"{CsvContentType}; charset=utf-8";
            var header = csv.FormatLine(["number", "date", "idempotencyKey", "kind", "description"]);
            Encoding.UTF8.GetBytes(csv.HasByteOrderMark ? $"\uFEFF{header}" : header, call.Response.BodyWriter);
            foreach (var item in result.Value.Differences)
            {
                string[] fields =
                [
                    item.Number,
                    item.Date,
                    item.IdempotencyKey,
                    ApiJson.GetName(item.Kind),
                    item.Description,
                ];
                Encoding.UTF8.GetBytes(csv.FormatLine(fields), call.Response.BodyWriter);
            }
        }
        else
        {
            call.Response.WriteJson(result.Value);
        }
    }

    /// <summary>Returns null if the client wants JSON.</summary>
    private static RegisterCsvFormat? GetCsvFormat(RestCall call)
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
        return wantsCsv || csv.UsesSemicolons || csv.HasByteOrderMark ? csv : null;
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
