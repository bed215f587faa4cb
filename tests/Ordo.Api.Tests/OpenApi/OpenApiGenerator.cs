using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Ordo.Protocol.V1;
using Ordo.Server.Features;
using Ordo.Server.Http;
using Ordo.Server.Json;

namespace Ordo.Api.Tests.OpenApi;

/// <summary>Generates the OpenAPI document by adding the routes and their messages to <c>template.json</c>.</summary>
internal sealed class OpenApiGenerator(RestRoute route, SchemaCatalog schemas)
{
    private readonly MethodDescriptor _rpc = route.Operation.Rpc;
    private readonly RequestBinder _binder = new(route);

    /// <remarks>A body of a DELETE request has no defined meaning in HTTP, so clients may drop it.</remarks>
    private bool HasJsonBody => route is { IsWrite: true, HasRawBody: false } && !HttpMethods.IsDelete(route.Method);

    public static string Generate()
    {
        var template = File.ReadAllText(Repository.GetFullPath("tests/Ordo.Api.Tests/OpenApi/template.json"));
        var document = JsonNode.Parse(template)!;
        var schemas = new SchemaCatalog(document["components"]!["schemas"]!);
        schemas.Add(Problem.Descriptor);
        foreach (var service in RouteCatalog.All.Select(route => route.Operation.Rpc.Service).Distinct())
        {
            var tag = new JsonObject { ["name"] = GetTag(service), ["description"] = ProtoComments.Get(service) };
            document["tags"]!.AsArray().Add(tag);
        }

        foreach (var route in RouteCatalog.All)
        {
            var path = document["paths"]![route.Pattern.Replace("**", "", StringComparison.Ordinal)] ??=
                new JsonObject();
            path[route.Method.ToLowerInvariant()] = new OpenApiGenerator(route, schemas).CreateOperation();
        }

        return CompactJson.Format(document);
    }

    private static string GetTag(ServiceDescriptor service) => service.Name[..^"Service".Length];

    private static JsonObject SharedParameter(string name) => new() { ["$ref"] = $"#/components/parameters/{name}" };

    private static JsonObject CreateBody(string contentType, JsonObject schema) =>
        new() { ["content"] = new JsonObject { [contentType] = new JsonObject { ["schema"] = schema } } };

    private JsonObject CreateOperation()
    {
        var comment = ProtoComments.Get(_rpc);
        var summaryLength = comment.IndexOf('.', StringComparison.Ordinal) + 1;
        JsonArray parameters = [.. ListUrlParameters(), .. ListHeaders().Select(SharedParameter)];
        return new()
        {
            ["operationId"] = JsonNamingPolicy.CamelCase.ConvertName(route.Name),
            ["tags"] = new JsonArray(GetTag(_rpc.Service)),
            ["summary"] = comment[..summaryLength],
            ["description"] = ProtoComments.Join("\n\n", comment[summaryLength..].Trim(), route.Description),
            ["parameters"] = parameters.Count > 0 ? parameters : null,
            ["requestBody"] = CreateRequestBody(),
            ["responses"] = CreateResponses(),
        };
    }

    private IEnumerable<JsonObject> ListUrlParameters()
    {
        var queryFields = _binder
            .QueryFields.Values.Select(parameter => parameter.Field)
            .Where(field => !HasJsonBody && field != _binder.Headers?.KeyField)
            .ToList();
        return
        [
            .. _binder.PathFields.Select(parameter => CreateParameter(parameter.Field, "path", queryFields)),
            .. queryFields.Select(field => CreateParameter(field, "query", queryFields)),
            .. route.Flags.Select(flag => new JsonObject
            {
                ["name"] = flag,
                ["in"] = "query",
                ["schema"] = SchemaCatalog.Scalar("boolean"),
            }),
        ];
    }

    private JsonObject CreateParameter(FieldDescriptor field, string location, List<FieldDescriptor> queryFields)
    {
        // With the format date-time, NSwag would put a time into the URL without its time zone.
        var schema = field.Is<Timestamp>() ? SchemaCatalog.Scalar("string") : schemas.GetSchema(field);
        return field.JsonName == "readLevel"
            ? SharedParameter(field.JsonName)
            : new()
            {
                ["name"] = field.JsonName,
                ["in"] = location,
                ["required"] = location == "path" ? true : null,
                ["description"] = SchemaCatalog.Describe(field, queryFields),
                ["schema"] = schema,
            };
    }

    private IEnumerable<string> ListHeaders()
    {
        if (_binder.Headers?.KeyField is not null)
        {
            yield return IdempotencyKeyHeader.Name;
        }

        if (_binder.Headers?.FenceField is not null)
        {
            yield return HeaderBinder.FenceHeader;
        }

        if (_binder.Headers?.SessionField is not null)
        {
            yield return HeaderBinder.SessionIdHeader;
            yield return HeaderBinder.RequestNumberHeader;
            yield return HeaderBinder.LowestPendingHeader;
        }
    }

    private JsonObject? CreateRequestBody()
    {
        if (route.HasRawBody)
        {
            return CreateBody(RestRoute.BinaryContentType, SchemaCatalog.Scalar("string", "binary"));
        }

        var fields = _binder.Fields.Except(_binder.PathFields.Select(parameter => parameter.Field)).ToList();

        // Generated clients require an argument for every body. The fence and the session alone do not justify one.
        return HasJsonBody && fields.Exists(field => field.Name is not ("fence" or "session"))
            ? CreateBody(ApiJson.ContentType, schemas.Add($"{route.Name}Body", _rpc.InputType, fields))
            : null;
    }

    private JsonObject CreateResponses()
    {
        var isEmpty = _rpc.OutputType == Empty.Descriptor;
        var mayExist = _rpc.OutputType.FindFieldByName("already_existed") is not null;
        int[] statuses = route.IsCreation switch
        {
            _ when isEmpty => [StatusCodes.Status204NoContent],
            true when mayExist => [StatusCodes.Status200OK, StatusCodes.Status201Created],
            true => [StatusCodes.Status201Created],
            false => [StatusCodes.Status200OK],
        };
        JsonObject responses = [];
        foreach (var status in statuses)
        {
            responses[$"{status}"] = new JsonObject
            {
                ["description"] = ReasonPhrases.GetReasonPhrase(status),
                ["content"] = isEmpty ? null : CreateResponseContent(),
            };
        }

        responses["default"] = new JsonObject { ["$ref"] = "#/components/responses/Problem" };
        return responses;
    }

    private JsonObject CreateResponseContent()
    {
        JsonObject content = [];
        foreach (var type in route.ResponseContentTypes)
        {
            var schema = type switch
            {
                ApiJson.ContentType => schemas.Add(_rpc.OutputType),
                RestRoute.BinaryContentType or EventStream.ContentType => SchemaCatalog.Scalar("string", "binary"),
                _ => SchemaCatalog.Scalar("string"),
            };
            content[type] = new JsonObject { ["schema"] = schema };
        }

        return content;
    }
}
