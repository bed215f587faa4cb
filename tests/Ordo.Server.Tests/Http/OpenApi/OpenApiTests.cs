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
                // Every API route can return 400, except for the cluster status, which does not validate requests.
                Assert.True(
                    operation["responses"]!["400"] is not null
                        == (path.StartsWith("/v1/", StringComparison.Ordinal) && path != "/v1/cluster"),
                    path
                );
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
            [
                "access",
                "cluster",
                "health",
                "leases",
                "locks",
                "metrics",
                "sequences",
                "sessions",
                "topics",
                "tree",
                "whoami",
            ],
            response.BodyJson["tags"]!.AsArray().Select(tag => (string)tag!["name"]!).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Schemas_are_shared_and_described_and_routes_declare_their_security()
    {
        var document = (await _api.GetAsync("/openapi/v1.json")).BodyJson;
        var next = document["paths"]!["/v1/sequences/{name}/next"]!["post"]!["responses"]!;
        Assert.Equal(
            "#/components/schemas/NextResponse",
            (string?)next["200"]!["content"]!["application/json"]!["schema"]!["$ref"]
        );
        Assert.Contains("`key-reused`", (string?)next["422"]!["description"], StringComparison.Ordinal);
        Assert.All(document["components"]!["schemas"]!.AsObject(), schema =>
            Assert.NotNull(schema.Value!["description"])
        );
        Assert.Equal("""[{"bearerToken":[]},{"clientCertificate":[]}]""", document["security"]!.ToJsonString());
        Assert.Equal("[{}]", document["paths"]!["/health/live"]!["get"]!["security"]!.ToJsonString());
    }

    [Fact]
    [Part(TestPart.ThirdParty)]
    public async Task Redocly_finds_no_errors()
    {
        var redocly = Path.Combine(GrpcJs.NodeModulesDirectory, ".bin", "redocly");
        Prerequisite.RequirePrograms("node");
        Prerequisite.Require(File.Exists(redocly), "the npm package @redocly/cli");
        using var folder = new TemporaryFolder();
        var document = (await _api.GetAsync("/openapi/v1.json")).BodyText;
        await File.WriteAllTextAsync(folder["openapi.json"], document, TestContext.Current.CancellationToken);

        var offline = new Dictionary<string, string>
        {
            ["REDOCLY_TELEMETRY"] = "off",
            ["REDOCLY_SUPPRESS_UPDATE_NOTICE"] = "true",
        };
        await using var lint = TestChildProcess.Start(
            folder.Path,
            redocly,
            ["lint", "--format=stylish", "openapi.json"],
            offline
        );
        var result = await lint.WaitForResultAsync();
        Assert.True(result.ExitCode == 0, string.Join('\n', [.. result.OutputLines, .. result.ErrorLines]));
    }

    /// <summary>Returns the first path segment after the optional version prefix.</summary>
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
                || route.Path is "/metrics" or "/metrics/history"
            )
            .SelectMany(route =>
                route.Methods.Select(method =>
                    $"{method.ToLowerInvariant()} {route.Path.Replace("**", "", StringComparison.Ordinal)}"
                )
            );
}
