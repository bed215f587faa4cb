using System.Text.Json.Nodes;
using Ordo.Server.Features;
using Ordo.Server.Json;

namespace Ordo.Api.Tests.OpenApi;

public sealed class OpenApiTests
{
    private readonly OpenApiDocument _document = new();

    [Fact]
    public void Committed_document_is_up_to_date()
    {
        var path = Repository.GetFullPath("proto/openapi.json");
        if (Environment.GetEnvironmentVariable("ORDO_REWRITE") == "1")
        {
            File.WriteAllText(path, OpenApiDocument.Text);
        }

        Assert.True(
            File.ReadAllText(path) == OpenApiDocument.Text,
            "proto/openapi.json is outdated. Run: ORDO_REWRITE=1 ./test api"
        );
    }

    [Fact]
    public void Every_rpc_without_a_request_stream_has_a_route() =>
        Assert.Empty(
            Protos
                .Methods.Where(rpc => !rpc.IsClientStreaming)
                .Except(RouteCatalog.All.Select(route => route.Operation.Rpc))
                .Select(rpc => rpc.FullName)
        );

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
