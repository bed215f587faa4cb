using System.Text.Json.Nodes;
using Ordo.Server.Json;

namespace Ordo.Api.Tests.OpenApi;

public sealed class OpenApiTests
{
    private readonly OpenApiDocument _document = new();

    [Fact]
    public void Committed_document_is_up_to_date() =>
        GeneratedFile.AssertUpToDate("proto/openapi.json", OpenApiDocument.Text);

    [Fact]
    public void Route_reference_is_up_to_date()
    {
        var sections =
            from operation in _document.Operations
            let definition = operation.Definition
            let description = (string?)definition["summary"] ?? ""
            group new[] { $"`{operation.Method} {operation.Path}`", description } by (string)
                definition["tags"]![0]! into routes
            select $"## {routes.Key}\n\n{_document.GetTagDescription(routes.Key)}\n\n"
                + GeneratedFile.FormatTable(["Route", "Description"], routes);

        GeneratedFile.AssertSectionUpToDate("docs/reference/http-routes.md", string.Join('\n', sections));
    }

    [Fact]
    public void Every_field_of_a_request_body_can_be_left_unset()
    {
        var bodies = _document
            .Operations.Select(operation => operation.Definition["requestBody"]?["content"]![ApiJson.ContentType])
            .OfType<JsonNode>()
            .ToList();
        Assert.NotEmpty(bodies);
        Assert.All(bodies, body => AssertFieldsAreOptional(body["schema"]!));
    }

    private void AssertFieldsAreOptional(JsonNode schema)
    {
        var type = _document.Resolve(schema["items"] ?? schema);
        Assert.Null(type["required"]);
        foreach (var (_, property) in type["properties"]?.AsObject() ?? [])
        {
            Assert.True((bool?)property!["nullable"], $"{property.GetPath()} is not nullable.");
            Assert.Null(property["default"]);
            AssertFieldsAreOptional(property);
        }
    }
}
