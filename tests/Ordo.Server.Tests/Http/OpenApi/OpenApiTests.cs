using System.Net;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http.OpenApi;

public sealed class OpenApiTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Documents_exactly_the_mapped_routes()
    {
        var paths = (await _api.GetAsync("/openapi/v1.json")).BodyJson["paths"]!.AsObject();
        var documented = paths.SelectMany(path =>
            path.Value!.AsObject().Select(operation => $"{operation.Key} {path.Key}")
        );
        Assert.Equal(GetMappedRoutes().Order(StringComparer.Ordinal), documented.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Every_operation_has_an_ID_summary_tag_path_parameters_and_responses()
    {
        var response = await _api.GetAsync("/openapi/v1.json");
        Assert.Equal(HttpStatusCode.OK, response.Status);
        var operationIds = new List<string>();
        foreach (var (path, operations) in response.BodyJson["paths"]!.AsObject())
        {
            foreach (var (_, operation) in operations!.AsObject())
            {
                operationIds.Add((string)operation!["operationId"]!);
                Assert.NotEmpty((string)operation["summary"]!);
                Assert.Equal(GetExpectedTag(path), (string?)Assert.Single(operation["tags"]!.AsArray()));
                Assert.True(
                    operation["responses"]!["400"] is not null
                        == (path.StartsWith("/v1/", StringComparison.Ordinal) && path != "/v1/cluster"),
                    path
                ); // The cluster answers always.
                Assert.Contains(operation["responses"]!.AsObject(), response => response.Key.StartsWith('2'));
                var pathParameters = operation["parameters"]
                    ?.AsArray()
                    .Where(parameter => (string?)parameter!["in"] == "path")
                    .Select(parameter => $"{{{parameter!["name"]}}}")
                    ?? [];
                Assert.Equal(
                    path.Count(c => c == '{'),
                    pathParameters.Count(name => path.Contains(name, StringComparison.Ordinal))
                );
            }
        }

        Assert.Equal(operationIds.Count, operationIds.Distinct(StringComparer.Ordinal).Count());
        Assert.Equal(
            ["access", "cluster", "health", "metrics", "sequences", "sessions", "topics"],
            response.BodyJson["tags"]!.AsArray().Select(tag => (string)tag!["name"]!).Order(StringComparer.Ordinal)
        );
    }

    /// <summary>The first word of a path behind its version is what it is about.</summary>
    private static string GetExpectedTag(string path) =>
        path.Split('/') is [_, "v1", var first, ..] ? first : path.Split('/')[1];

    private IEnumerable<string> GetMappedRoutes() =>
        member
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .Select(route =>
                (
                    Path: route.RoutePattern.RawText!,
                    Methods: route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
                )
            )
            .Where(route =>
                route.Path.StartsWith("/v1/", StringComparison.Ordinal)
                || route.Path.StartsWith("/health/", StringComparison.Ordinal)
                || route.Path == "/metrics"
            )
            .SelectMany(route =>
                route.Methods.Select(method =>
                    $"{method.ToLowerInvariant()} {route.Path.Replace("**", "", StringComparison.Ordinal)}"
                )
            );
}
