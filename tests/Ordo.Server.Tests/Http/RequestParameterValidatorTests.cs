using System.Net;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>
/// What a route did not declare is refused, whatever the route: the operations come from the description itself.
/// </summary>
public sealed class RequestParameterValidatorTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Operations_reject_an_undeclared_query_parameter()
    {
        await foreach (var (method, path, queryParameters, _) in GetOpenApiOperationsAsync())
        {
            var response = await _api.SendAsync(method, $"{path}?cuont=5");
            if (path == "/v1/cluster")
            {
                Assert.Equal(HttpStatusCode.OK, response.Status); // It answers always.
                continue;
            }

            var allowed = queryParameters.Count == 0 ? "none" : $"{string.Join(", ", queryParameters)}, each once";
            AssertBadRequest(response, $"There is no query parameter 'cuont' here; allowed: {allowed}.");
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
                AssertBadRequest(
                    response,
                    $"The query parameter {name} is given 2 times: '2' and '3'; allowed: {string.Join(", ", queryParameters)}, each once."
                );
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
                AssertBadRequest(
                    response,
                    "Only POST /v1/sequences/{name}/next and POST /v1/topics/{name}/messages take an Idempotency-Key. Send this request without one."
                );
            }
        }
    }

    [Theory]
    [InlineData("?cuont=5", "There is no query parameter 'cuont' here; allowed: count, create, date, each once.")]
    [InlineData(
        "?count=2&Creat=false",
        "There is no query parameter 'Creat' here; allowed: count, create, date, each once."
    )]
    [InlineData(
        "?count=2&COUNT=3",
        "The query parameter COUNT is given 2 times: '2' and '3'; allowed: count, create, date, each once."
    )]
    [InlineData("?=1", "There is no query parameter '' here; allowed: count, create, date, each once.")]
    [InlineData("?%01%22", "There is no query parameter '\u0001\"' here; allowed: count, create, date, each once.")]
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

    /// <summary>
    /// The operations below /v1 with values in their paths: the parameters that each declares in its query, and whether
    /// it takes a key.
    /// </summary>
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

    private static void AssertBadRequest(TestHttpResponse response, string detail) =>
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid", detail),
            (response.Status, response.ErrorCode, (string?)response.BodyJson["detail"])
        );
}
