using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Client;

namespace Ordo.Server.Tests.Integrations;

public sealed class ExceptionHandlerTests
{
    private const string Secret = "ordo-1.internal:7410";

    [Theory]
    [InlineData(OrdoErrorCode.Invalid, 400, "invalid")]
    [InlineData(OrdoErrorCode.NotFound, 404, "not-found")]
    [InlineData(OrdoErrorCode.PeriodClosed, 409, "period-closed")]
    [InlineData(OrdoErrorCode.FormatMismatch, 400, "format-mismatch")]
    [InlineData(OrdoErrorCode.OffsetMismatch, 412, "offset-mismatch")]
    [InlineData(OrdoErrorCode.KeyReused, 422, "key-reused")]
    [InlineData(OrdoErrorCode.QuotaExceeded, 503, "unavailable")]
    [InlineData(OrdoErrorCode.SequenceSuspended, 503, "unavailable")]
    [InlineData(OrdoErrorCode.Unauthenticated, 500, "internal-error")]
    [InlineData(OrdoErrorCode.Forbidden, 500, "internal-error")]
    [InlineData(OrdoErrorCode.SequenceNotFound, 500, "internal-error")]
    [InlineData(OrdoErrorCode.Rejected, 500, "internal-error")]
    public Task Rejection_blames_the_caller_only_for_its_data(OrdoErrorCode error, int status, string code) =>
        AssertProblemAsync(new OrdoRejectedException(error, Secret), status, code);

    [Fact]
    public async Task Reused_key_comes_with_the_date_to_repeat()
    {
        var rejection = new OrdoRejectedException(OrdoErrorCode.KeyReused, Secret)
        {
            Date = new DateOnly(2026, 12, 31),
        };

        var problem = await AssertProblemAsync(rejection, 422, "key-reused");

        Assert.Equal("2026-12-31", (string?)problem["date"]);
    }

    [Fact]
    public Task Finds_an_inner_exception() =>
        AssertProblemAsync(
            new InvalidOperationException(Secret, new OrdoUnavailableException(Secret)),
            503,
            "unavailable"
        );

    [Fact]
    public Task Unknown_outcome_takes_precedence_over_its_cause_and_over_other_failures()
    {
        var unavailable = new OrdoUnavailableException(Secret);
        var unknown = new OrdoOutcomeUnknownException(Secret, unavailable);
        return AssertProblemAsync(
            new AggregateException(new IOException(), unavailable, unknown),
            504,
            "outcome-unknown"
        );
    }

    [Fact]
    public Task Responds_to_a_caller_that_does_not_accept_JSON() =>
        AssertProblemAsync(new OrdoUnavailableException(Secret), 503, "unavailable", accept: "text/html");

    [Fact]
    public Task Leaves_other_exceptions_to_the_framework() =>
        AssertProblemAsync(new InvalidOperationException(Secret), 500, code: null);

    private static async Task<JsonNode> AssertProblemAsync(
        Exception failure,
        int status,
        string? code,
        string accept = "*/*"
    )
    {
        var cancellation = TestContext.Current.CancellationToken;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseTestServer();
        builder.Services.AddOrdoExceptionHandler();
        await using var app = builder.Build();
        app.UseExceptionHandler().Run(_ => Task.FromException(failure));
        await app.StartAsync(cancellation);
        using var http = app.GetTestClient();
        http.DefaultRequestHeaders.Accept.ParseAdd(accept);

        using var response = await http.GetAsync("/", cancellation);

        var body = await response.Content.ReadAsStringAsync(cancellation);
        Assert.Equal(status, (int)response.StatusCode);
        Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
        Assert.Equal(status == 503, response.Headers.RetryAfter is not null);
        Assert.Equal(code, (string?)JsonNode.Parse(body)!["code"]);
        Assert.DoesNotContain(Secret, body, StringComparison.Ordinal);
        return JsonNode.Parse(body)!;
    }
}
