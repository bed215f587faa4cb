using System.Net;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Http;
using Ordo.Server.Operations;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>
/// Tests the rules that apply to every route. The routes and their parameters come from the OpenAPI document.
/// </summary>
public sealed class RestRouteTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public void Every_route_calls_an_operation() =>
        Assert.All(GetApiEndpoints(), endpoint =>
            Assert.NotEmpty(endpoint.Metadata.GetRequiredMetadata<RestRoute>().Operations)
        );

    [Fact]
    public void Every_operation_has_a_route()
    {
        // Some operations have no REST route. This dictionary maps each of them to an equivalent operation that has
        // one.
        var equivalents = new Dictionary<Operation, Operation>
        {
            // NextStream and PublishStream only batch requests on a duplex stream, so the unary operations are
            // equivalent.
            [SequenceOperations.NextStream] = SequenceOperations.Next,
            [MessageOperations.PublishStream] = MessageOperations.Publish,
            // Both operations look up an idempotency key, but GetKey fails if the number was voided.
            [SequenceOperations.GetKey] = SequenceOperations.DescribeKey,
            // LoadCheckpoint returns one part of a checkpoint, whereas DownloadCheckpoint returns all parts.
            [CheckpointOperations.LoadCheckpoint] = CheckpointOperations.DownloadCheckpoint,
            // Wait is for clients that join a lock's queue on a duplex stream. Acquire joins and waits in one request.
            [LockOperations.Wait] = LockOperations.Acquire,
        };
        var routed = GetApiEndpoints()
            .SelectMany(endpoint => endpoint.Metadata.GetRequiredMetadata<RestRoute>().Operations);
        Assert.Equal(
            OperationCatalog
                .All.Select(operation => equivalents.GetValueOrDefault(operation, operation).Path)
                .Distinct()
                .Order(),
            routed.Select(operation => operation.Path).Distinct().Order()
        );
    }

    [Theory]
    [InlineData("sequences/a/resume", "")]
    [InlineData("sequences/a/resume", "{}")]
    [InlineData("sequences/a/resume", """{"usedNumbers":[]}""")]
    [InlineData("sequences/a/resume", """{"noNumbers":false}""")]
    [InlineData("sequences/a/resume", """{"omitted":false,"skip":0}""")]
    [InlineData("sequences/a/resume", """{"skip":0}""")]
    [InlineData("sequences/a/resume", """{"usedNumbers":["1"],"skip":5}""")]
    [InlineData("sequences/a/resume", """{"usedNumbers":["1"],"noNumbers":true}""")]
    [InlineData("sequences/a/resume", """{"noNumbers":true,"hasMore":true}""")]
    [InlineData("sequences/a/resume", """{"usedNumbers":["1"],"more":true}""")]
    [InlineData("sequences/a/advance", "")]
    [InlineData("cluster/resume-new-names", "")]
    [InlineData("cluster/resume-new-names", """{"allSequencesCreated":false}""")]
    public async Task Request_without_one_clear_statement_is_rejected(string route, string body) =>
        Assert.Equal("invalid", (await _api.SendAsync("POST", $"/v1/{route}", body)).ErrorCode);

    [Theory]
    [InlineData("resume", """{"usedNumbers":["41"]}""", true)]
    [InlineData("resume", """{"usedNumbers":["41"],"hasMore":true}""", true)]
    [InlineData("advance", """{"after":"41"}""", true)]
    [InlineData("resume", """{"noNumbers":true}""", false)]
    [InlineData("resume", """{"omitted":true,"skip":41}""", false)]
    public async Task Response_says_whether_an_active_sequence_changed(string route, string body, bool raises)
    {
        var path = $"/v1/sequences/{Guid.NewGuid()}";
        await _api.SendAsync("PUT", path, "{}");

        Assert.Equal(raises, (bool?)(await _api.SendAsync("POST", $"{path}/{route}", body)).BodyJson["changed"]);
        Assert.False((bool?)(await _api.SendAsync("POST", $"{path}/{route}", body)).BodyJson["changed"]);
        Assert.Equal(raises ? 41 : 0, (long?)(await _api.GetAsync(path)).BodyJson["last"]);
    }

    [Fact]
    public async Task Operations_reject_an_undeclared_query_parameter()
    {
        await foreach (var (method, path, queryParameters, _) in GetOpenApiOperationsAsync())
        {
            var response = await _api.SendAsync(method, $"{path}?cuont=5");
            if (path == "/v1/cluster")
            {
                Assert.Equal(HttpStatusCode.OK, response.Status); // The cluster status ignores unknown parameters.
                continue;
            }

            var allowed = queryParameters.Count == 0 ? "none" : string.Join(", ", queryParameters);
            AssertBadRequest(response, $"Unknown query parameter 'cuont'. Allowed parameters: {allowed}.");
        }
    }

    [Fact]
    public async Task Operations_reject_a_duplicate_query_parameter()
    {
        await foreach (var (method, path, queryParameters, _) in GetOpenApiOperationsAsync())
        {
            foreach (var name in queryParameters)
            {
                var response = await _api.SendAsync(method, $"{path}?{name}=2&{name}=3");
                AssertBadRequest(response, $"The query parameter '{name}' is repeated. Send it once.");
            }
        }
    }

    [Fact]
    public async Task Writes_without_idempotency_key_support_reject_the_header()
    {
        await foreach (var (method, path, _, acceptsIdempotencyKey) in GetOpenApiOperationsAsync())
        {
            var response = await _api.SendAsync(method, path, headers: ("Idempotency-Key", "k"));
            if (acceptsIdempotencyKey || method == "GET")
            {
                Assert.DoesNotContain("Idempotency-Key", response.BodyText, StringComparison.Ordinal);
            }
            else
            {
                AssertBadRequest(response, "This request does not support an Idempotency-Key. Send it without one.");
            }
        }
    }

    [Theory]
    [InlineData("?cuont=5", "Unknown query parameter 'cuont'. Allowed parameters: count, create, date, series.")]
    [InlineData(
        "?count=2&Creat=false",
        "Unknown query parameter 'Creat'. Allowed parameters: count, create, date, series."
    )]
    [InlineData("?count=2&COUNT=3", "The query parameter 'COUNT' is repeated. Send it once.")]
    [InlineData("?=1", "Unknown query parameter ''. Allowed parameters: count, create, date, series.")]
    [InlineData("?%01%22", "Unknown query parameter '\u0001\"'. Allowed parameters: count, create, date, series.")]
    public async Task Rejected_request_has_no_effect(string query, string detail)
    {
        AssertBadRequest(await _api.PostAsync($"/v1/sequences/untouched/next{query}"), detail);
        Assert.Equal(HttpStatusCode.NotFound, (await _api.GetAsync("/v1/sequences/untouched")).Status);
    }

    [Theory]
    [InlineData("?")]
    [InlineData("?count=1")]
    [InlineData("?&count=1&")]
    [InlineData("?%63ount=1&create=true")]
    public async Task Accepts_declared_query_parameters(string query)
    {
        Assert.Equal(HttpStatusCode.OK, (await _api.PostAsync($"/v1/sequences/declared/next{query}")).Status);
    }

    [Theory]
    [InlineData("/health/live?x=1")]
    [InlineData("/metrics?x=1")]
    [InlineData("/?x=1")]
    public async Task Monitoring_endpoints_ignore_unknown_query_parameters(string path) =>
        Assert.Equal(HttpStatusCode.OK, (await _api.GetAsync(path)).Status);

    /// <summary>Lists the operations under /v1. In each path, sample values replace the placeholders.</summary>
    private async IAsyncEnumerable<(
        string Method,
        string Path,
        IReadOnlyList<string> QueryParameters,
        bool AcceptsIdempotencyKey
    )> GetOpenApiOperationsAsync()
    {
        foreach (var (path, operations) in (await _api.GetAsync("/openapi/v1.json")).BodyJson["paths"]!.AsObject())
        {
            foreach (var (method, operation) in operations!.AsObject())
            {
                var declared = operation!
                    ["parameters"]
                    ?.AsArray()
                    .Select(parameter => ((string)parameter!["in"]!, (string)parameter["name"]!))
                    .ToList()
                    ?? [];
                if (path.StartsWith("/v1/", StringComparison.Ordinal))
                {
                    yield return (
                        method.ToUpperInvariant(),
                        path.Replace("{name}", "a", StringComparison.Ordinal)
                            .Replace("{key}", "k", StringComparison.Ordinal)
                            .Replace("{id}", "1", StringComparison.Ordinal),
                        [
                            .. declared
                                .Where(parameter => parameter.Item1 == "query")
                                .Select(parameter => parameter.Item2),
                        ],
                        declared.Contains(("header", "Idempotency-Key"))
                    );
                }
            }
        }
    }

    private IEnumerable<RouteEndpoint> GetApiEndpoints() =>
        member
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .Where(endpoint => endpoint.RoutePattern.RawText!.StartsWith("/v1/", StringComparison.Ordinal));

    private static void AssertBadRequest(TestHttpResponse response, string detail) =>
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid", detail),
            (response.Status, response.ErrorCode, (string?)response.BodyJson["detail"])
        );
}
